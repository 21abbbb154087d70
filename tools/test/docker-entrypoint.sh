#!/bin/sh
# Stands in for the entry point of the official Redis images; see local_redis_image.sh.
#
# As there, every command gets a private umask, and only the server runs as the user redis. It does
# not change the owner of /data's files. Neither does redis:8 if it finds one that it does not
# expect, such as the appendonly.aof that docker-compose.yml writes.
umask 077
case $1 in
redis-server) exec setpriv --reuid=999 --regid=999 --clear-groups --no-new-privs "$@" ;;
*) exec "$@" ;;
esac
