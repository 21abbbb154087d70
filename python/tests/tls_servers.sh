# shellcheck shell=sh
# tls_servers.sh - the servers for test_tls.py, sourced by run.sh and tools/package/wheel.sh. The test does not
# start them itself, because the systems in which wheels are tested have nothing but Python.

# start_tls_server DIR CERTIFICATE PORT - adds its process to $children.
start_tls_server()
{
	: >"$1/$2.log"
	"$(command -v redis-server || command -v valkey-server)" --port 0 --bind 127.0.0.1 --save "" \
		--dir "$1" --tls-port "$3" --tls-auth-clients no --tls-ca-cert-file "$1/ca.crt" \
		--tls-cert-file "$1/$2.crt" --tls-key-file "$1/$2.key" >>"$1/$2.log" 2>&1 &
	children="${children:-} $!"
	until grep -qi 'ready to accept' "$1/$2.log"; do
		kill -0 $! 2>/dev/null || { cat "$1/$2.log" >&2 && return 1; }
		sleep 0.05
	done
}

# start_tls_servers SOURCE_ROOT DIR PORT - on this port and the next, with certificates in DIR. Sets
# TLS_NODE, and TLS_WRONG_HOST, whose certificate is from the same authority but for redis.example.
start_tls_servers()
{
	export TLS_NODE="rediss://localhost:$3" TLS_WRONG_HOST="rediss://localhost:$(($3 + 1))"
	"$1/test/live/tls/make_certs.sh" "$2" &&
		start_tls_server "$2" server "$3" &&
		start_tls_server "$2" other $(($3 + 1))
}
