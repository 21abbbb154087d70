#!/bin/sh
# Create DIR/redis-server if the server is installed only under another name, and fail if there is
# none. Debian's redis-tools, which has no service, contains the server as redis-check-rdb: the
# name that it is started with decides what it does.
# usage: link_server.sh DIR
set -eu

for name in redis-server valkey-server redis-check-rdb valkey-check-rdb; do
	program=$(command -v $name) || continue
	if [ $name != redis-server ]; then
		mkdir -p "$1"
		ln -sf "$program" "$1/redis-server"
	fi
	exit 0
done
exit 1
