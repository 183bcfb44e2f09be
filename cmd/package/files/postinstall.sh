#!/bin/sh
# After an installation or an upgrade. No server is started that did not run before: the ports may belong to redis-server and memcached.
set -e
case "$1" in
configure | [1-9]*) ;; # by dpkg; by rpm, with the number of versions that are installed now
*) exit 0 ;;
esac

for name in redis-server memcached; do
	# A name that is in use stays with its owner. update-alternatives itself would replace a link, as Debian's redis-server is one.
	link=/usr/bin/$name
	if [ "$(readlink $link)" = /etc/alternatives/$name ] || { [ ! -e $link ] && [ ! -L $link ]; }; then
		update-alternatives --install $link $name /usr/bin/cachesrv 10
	fi
done

if [ -d /run/systemd/system ]; then
	systemctl daemon-reload
	systemctl try-restart 'cachesrv@*.service' cachesrv-service.service
fi
