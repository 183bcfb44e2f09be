#!/bin/sh
# Makes a small Debian in a directory out of this machine's own packages, with no download: debian.sh DIRECTORY PACKAGE...
set -eu
root=$1
shift
packages=$(apt-cache depends --recurse --installed --no-recommends --no-suggests --no-conflicts --no-breaks --no-replaces --no-enhances \
	base-files base-passwd coreutils dash debianutils diffutils dpkg findutils grep gzip libc-bin login passwd sed tar "$@" | grep '^[a-z]' | sort -u)
# A dependency may have alternatives that are not installed.
packages=$(dpkg-query --show --showformat='${db:Status-Status} ${binary:Package}\n' $packages 2>/dev/null | sed -n 's/^installed //p')
for dir in bin sbin lib lib64; do
	mkdir -p "$root/usr/$dir"
	ln -s "usr/$dir" "$root/$dir"
done
# Images of Debian lack some files of their packages, which tar would name.
dpkg-query --listfiles $packages | grep '^/.' | sort -u | grep -v '^/usr/share/\(doc\|locale\|man\)/' |
	tar -C / --no-recursion --ignore-failed-read -cT - 2>/dev/null | tar -C "$root" -x
dpkg-query --status $packages >"$root/var/lib/dpkg/status"
mkdir -p "$root/var/lib/dpkg/info" "$root/var/lib/dpkg/updates"
for package in $packages; do : >"$root/var/lib/dpkg/info/$package.list"; done
cp "$root/usr/share/base-passwd/passwd.master" "$root/etc/passwd"
cp "$root/usr/share/base-passwd/group.master" "$root/etc/group"
mknod -m 666 "$root/dev/null" c 1 3
