#!/bin/sh
# Before the program goes for good; an upgrade changes nothing here.
set -e
case "$1" in
remove | 0) ;;
*) exit 0 ;;
esac
for name in redis-server memcached; do
	# The original may have been installed since, with a link of its own in this place.
	if [ "$(readlink /usr/bin/$name)" = /etc/alternatives/$name ]; then
		update-alternatives --remove $name /usr/bin/cachesrv
	fi
done
if [ -d /run/systemd/system ]; then
	systemctl stop 'cachesrv@*.service' cachesrv-service.service cachesrv-caches.service
fi
