/* tls.c - rediss://: OpenSSL between the buffers of hiredis and the socket.
 *
 * Each connection gets an SSL object that expects the dialed host, by name or by address, and
 * there is no way to ask for less. tls_error.c checks the other hosts of redis/tls_hosts.h.
 *
 * OpenSSL uses the socket through our own BIO. That sends without SIGPIPE, and reads once for each
 * call of rlk_tls_read() and at no other time. So OpenSSL may read ahead: no whole record stays in
 * its buffer, where the loop would not see it, and no server can keep the loop here. */
#include "../redis/tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <hiredis/sds.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "../redis/platform.h"
#include "fork_gate.h"
#include "openssl.h"

/* Maximum payload of a TLS record. */
#define RECORD_MAX 16384

/* ---- The socket ------------------------------------------------------------------------------ */

/* After a failed system call: returns whether to try again later. If not, errno is recorded. */
static bool would_block(struct rlk_tls_peer *peer)
{
	bool later = errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR;

	peer->broken = later || peer->broken != 0 ? peer->broken : errno;
	return later;
}

static int socket_write(BIO *bio, const char *bytes, int len)
{
	struct rlk_tls_peer *peer = BIO_get_data(bio);
	ssize_t n = rlk_socket_send(peer->socket, bytes, (size_t)len);

	BIO_clear_retry_flags(bio);
	if (n < 0 && would_block(peer)) {
		peer->full = true;
		BIO_set_retry_write(bio);
	}
	return (int)n;
}

static int socket_read(BIO *bio, char *bytes, int size)
{
	struct rlk_tls_peer *peer = BIO_get_data(bio);
	ssize_t n = peer->may_read ? recv(peer->socket, bytes, (size_t)size, 0) : -1;

	BIO_clear_retry_flags(bio);
	if (n < 0 && (!peer->may_read || would_block(peer))) {
		BIO_set_retry_read(bio);
	} else if (n == 0 && peer->broken == 0) {
		peer->broken = -1;
	}
	peer->may_read = false;
	return (int)n;
}

static long socket_ctrl(BIO *bio, int command, long number, void *data)
{
	(void)bio, (void)number, (void)data;
	return command == BIO_CTRL_FLUSH; /* Nothing is ever kept back. */
}

BIO_METHOD *rlk_tls_socket(void)
{
	/* No BIO_get_new_index(): there are only about a hundred for a whole process. */
	BIO_METHOD *method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "redlock socket");

	if (method != NULL) {
		BIO_meth_set_write(method, socket_write);
		BIO_meth_set_read(method, socket_read);
		BIO_meth_set_ctrl(method, socket_ctrl);
	}
	return method;
}

/* ---- Bytes ----------------------------------------------------------------------------------- */

/* SSL_read() or SSL_write() has returned @rv instead of a length. Returns whether the connection
 * has failed, and records the reason at once, because OpenSSL keeps its errors per thread. */
static bool has_failed(struct rlk_tls_peer *peer, redisContext *c, int rv)
{
	int kind = SSL_get_error(peer->ssl, rv);

	if (kind == SSL_ERROR_WANT_READ || kind == SSL_ERROR_WANT_WRITE) {
		return false;
	}
	rlk_tls_note_error(peer);
	c->err = peer->broken > 0 || peer->failure.cause != RLK_TLS_FINE ? REDIS_ERR_IO
									 : REDIS_ERR_EOF;
	snprintf(c->errstr, sizeof c->errstr, "%s",
		 peer->broken > 0 ? strerror(peer->broken) : "closed by the server");
	return true;
}

/* Returns false if the connection has failed. Clears old errors, which OpenSSL would take for new
 * ones. */
static bool begin(struct rlk_tls_peer *peer, redisContext *c)
{
	if (peer->ssl == NULL && c->err == 0) {
		c->err = REDIS_ERR_OTHER;
		snprintf(c->errstr, sizeof c->errstr, "TLS has not begun");
	}
	if (ERR_peek_error() != 0) {
		ERR_clear_error();
	}
	return c->err == 0;
}

static int read_records(struct rlk_tls_peer *peer, redisContext *c)
{
	char bytes[RECORD_MAX];
	size_t had = c->reader->len;
	int n;

	if (!begin(peer, c)) {
		return REDIS_ERR;
	}
	peer->may_read = true;
	while ((n = SSL_read(peer->ssl, bytes, sizeof bytes)) > 0) {
		if (redisReaderFeed(c->reader, bytes, (size_t)n) != REDIS_OK) {
			c->err = c->reader->err;
			snprintf(c->errstr, sizeof c->errstr, "%s", c->reader->errstr);
			return REDIS_ERR;
		}
		if (!SSL_has_pending(peer->ssl)) {
			break;
		}
	}
	peer->may_read = false;
	if (n <= 0 && has_failed(peer, c, n) && c->reader->len <= had) {
		return REDIS_ERR;
	}
	return REDIS_OK; /* Perhaps with c->err: the server's last replies still count. */
}

int rlk_tls_read(struct rlk_tls_peer *peer, redisContext *c)
{
	int status;

	rlk_fork_gate_enter(RLK_GATE_BRIEF);
	status = read_records(peer, c);
	rlk_fork_gate_leave(RLK_GATE_BRIEF);
	return status;
}

static size_t write_records(struct rlk_tls_peer *peer, redisContext *c)
{
	size_t len = sdslen(c->obuf), sent = 0, part;
	int n = 1;
	char byte;

	if (!begin(peer, c)) {
		return 0;
	}
	peer->full = false;
	while (sent < len && n > 0) {
		part = len - sent < RECORD_MAX ? len - sent : RECORD_MAX;
		n = SSL_write(peer->ssl, c->obuf + sent, (int)part);
		sent += n > 0 ? (size_t)n : 0;
	}
	/* A server that refuses us sends an alert and disconnects. Read it, for the reason. */
	if (n <= 0 && has_failed(peer, c, n) && peer->failure.cause == RLK_TLS_FINE) {
		peer->may_read = true;
		(void)SSL_read(peer->ssl, &byte, 1);
		rlk_tls_note_error(peer);
	}
	return sent;
}

size_t rlk_tls_write(struct rlk_tls_peer *peer, redisContext *c)
{
	size_t sent;

	rlk_fork_gate_enter(RLK_GATE_BRIEF);
	sent = write_records(peer, c);
	rlk_fork_gate_leave(RLK_GATE_BRIEF);
	return sent;
}

/* ---- One connection -------------------------------------------------------------------------- */

static bool is_address(const char *host)
{
	unsigned char address[sizeof(struct in6_addr)];

	return inet_pton(AF_INET, host, address) == 1 || inet_pton(AF_INET6, host, address) == 1;
}

/* Let only a certificate for @host pass. Returns false if there cannot be one. */
static bool expect(SSL *ssl, const char *host)
{
	X509_VERIFY_PARAM *expected = SSL_get0_param(ssl);
	char name[RLK_HOST_MAX];

	if (!rlk_tls_name(host, name)) {
		return false;
	}
	if (is_address(name)) {
		return X509_VERIFY_PARAM_set1_ip_asc(expected, name) == 1;
	}
	X509_VERIFY_PARAM_set_hostflags(expected, RLK_HOST_CHECK_FLAGS);
	return X509_VERIFY_PARAM_set1_host(expected, name, strlen(name)) == 1 &&
	       SSL_set_tlsext_host_name(ssl, name) == 1;
}

static bool start(struct rlk_tls *tls, struct rlk_tls_peer *peer, const redisAsyncContext *ac,
		  struct rlk_tls_hosts hosts, char *why, size_t size)
{
	BIO *bio = BIO_new(tls->socket);
	const char *fault = NULL;

	*peer = (struct rlk_tls_peer){
		.ssl = SSL_new(tls->context), .hosts = hosts, .socket = (int)ac->c.fd};
	if (peer->ssl == NULL || bio == NULL || SSL_set_app_data(peer->ssl, peer) != 1) {
		fault = "out of memory";
	} else if (!expect(peer->ssl, hosts.dialed)) {
		fault = "TLS: this host name cannot be checked against a certificate";
	}
	if (fault != NULL) {
		snprintf(why, size, "%s", fault);
		BIO_free(bio);
		rlk_tls_end(peer);
		ERR_clear_error();
		return false;
	}
	BIO_set_data(bio, peer);
	BIO_set_init(bio, 1);
	SSL_set_bio(peer->ssl, bio, bio);
	SSL_set_connect_state(peer->ssl);
	return true;
}

bool rlk_tls_start(struct rlk_tls *tls, struct rlk_tls_peer *peer, const redisAsyncContext *ac,
		   struct rlk_tls_hosts hosts, char *why, size_t size)
{
	bool started;

	rlk_fork_gate_enter(RLK_GATE_BRIEF);
	started = start(tls, peer, ac, hosts, why, size);
	rlk_fork_gate_leave(RLK_GATE_BRIEF);
	return started;
}

bool rlk_tls_waits(const struct rlk_tls_peer *peer)
{
	return peer->ssl != NULL && !SSL_is_init_finished(peer->ssl);
}

void rlk_tls_end(struct rlk_tls_peer *peer)
{
	rlk_fork_gate_enter(RLK_GATE_BRIEF);
	peer->failure.in_handshake = rlk_tls_waits(peer);
	SSL_free(peer->ssl);
	rlk_fork_gate_leave(RLK_GATE_BRIEF);
	peer->ssl = NULL;
}

void rlk_tls_end_thread(void)
{
	rlk_fork_gate_enter(RLK_GATE_BRIEF);
	OPENSSL_thread_stop();
	rlk_fork_gate_leave(RLK_GATE_BRIEF);
}
