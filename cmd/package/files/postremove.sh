#!/bin/sh
# After the files have gone. Data and changed configuration stay until a purge, which rpm does not have.
set -e
case "$1" in
remove | 0)
	if [ -d /run/systemd/system ]; then
		systemctl daemon-reload
	fi
	;;
purge)
	rm -f /etc/systemd/system/*.wants/cachesrv@*.service /etc/systemd/system/*.wants/cachesrv-service.service
	rm -rf /etc/cachesrv /var/lib/cachesrv /var/log/cachesrv
	userdel cachesrv || true
	;;
esac
