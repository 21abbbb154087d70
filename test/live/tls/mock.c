/* mock.c - TLS on memory buffers, between the socket of a client and that of a real server. */
#define _GNU_SOURCE
#include "mock.h"

#include <openssl/err.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>

#define PIECE 37

struct mock mock;

static uv_tcp_t listener;
static SSL_CTX *context;
static const char *secret;

bool mock_has(BIO *bytes, const char *text)
{
	char *data;
	long len = BIO_get_mem_data(bytes, &data);

	return len > 0 && memmem(data, (size_t)len, text, strlen(text)) != NULL;
}

/* Not by libuv, which would raise SIGPIPE. Returns how many bytes have left. */
static size_t send_to(void *handle, const char *bytes, size_t len)
{
	uv_os_fd_t fd = -1;
	ssize_t sent;

	ck_assert_int_eq(uv_fileno(handle, &fd), 0);
	sent = send(fd, bytes, len, MSG_NOSIGNAL);
	return sent > 0 ? (size_t)sent : 0;
}

/* ---- To the client --------------------------------------------------------------------------- */

static void on_turn(uv_idle_t *turns)
{
	struct mock_connection *c = turns->data;
	char *bytes;
	size_t left = (size_t)BIO_get_mem_data(SSL_get_wbio(c->ssl), &bytes) - c->sent;

	if (left == 0 || c->ended) {
		(void)uv_idle_stop(turns);
		return;
	}
	c->sent += send_to(&c->client, bytes + c->sent,
			   c->manner == MOCK_PIECES && left > PIECE ? PIECE : left);
}

static void reply(struct mock_connection *c, const char *bytes, size_t len)
{
	size_t record = c->manner == MOCK_TINY_RECORDS ? 1 : len;

	for (size_t at = 0; at < len; at += record) {
		(void)SSL_write(c->ssl, bytes + at, (int)record);
	}
	(void)uv_idle_start(&c->turns, on_turn);
}

static void on_server(uv_stream_t *stream, ssize_t count, const uv_buf_t *buf)
{
	if (count > 0) {
		reply(stream->data, buf->base, (size_t)count);
	}
}

/* ---- From the client ------------------------------------------------------------------------- */

/* A record is its type, a version 3.x, a length of two bytes, and that many bytes. The last one may
 * be incomplete. */
static void expect_only_records(BIO *wire)
{
	unsigned char *bytes;
	long len = BIO_get_mem_data(wire, &bytes), at = 0;

	ck_assert_msg(!mock_has(wire, secret), "the password was sent in clear text");
	while (at < len) {
		ck_assert_msg(bytes[at] >= SSL3_RT_CHANGE_CIPHER_SPEC &&
				      bytes[at] <= SSL3_RT_APPLICATION_DATA,
			      "no TLS record at byte %ld of %ld", at, len);
		if (at + SSL3_RT_HEADER_LENGTH > len) {
			break;
		}
		ck_assert_int_eq(bytes[at + 1], SSL3_VERSION_MAJOR);
		at += SSL3_RT_HEADER_LENGTH + (bytes[at + 3] << 8 | bytes[at + 4]);
	}
}

static void decrypt(struct mock_connection *c)
{
	static const char error[] = "-" MOCK_ERROR "\r\n";
	char bytes[16384];
	int len;

	while ((len = SSL_read(c->ssl, bytes, sizeof bytes)) > 0) {
		(void)BIO_write(c->heard, bytes, len);
		if (c->manner == MOCK_LAST_WORDS) {
			reply(c, error, sizeof error - 1);
			(void)SSL_shutdown(c->ssl);
			break;
		}
		ck_assert_uint_eq(send_to(&c->server, bytes, (size_t)len), (size_t)len);
	}
	ERR_clear_error();
}

static void on_client(uv_stream_t *stream, ssize_t count, const uv_buf_t *buf)
{
	struct mock_connection *c = stream->data;

	if (count <= 0) {
		c->ended = count < 0;
		return;
	}
	(void)BIO_write(c->wire, buf->base, (int)count);
	expect_only_records(c->wire);
	if (c->manner == MOCK_PLAIN) {
		(void)BIO_puts(SSL_get_wbio(c->ssl), "-NOAUTH Authentication required.\r\n");
	} else if (c->manner != MOCK_SILENT) {
		(void)BIO_write(SSL_get_rbio(c->ssl), buf->base, (int)count);
		decrypt(c);
	}
	(void)uv_idle_start(&c->turns, on_turn);
}

/* ---- Connections ----------------------------------------------------------------------------- */

static void on_room(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
	static char bytes[65536];

	(void)handle, (void)suggested;
	*buf = uv_buf_init(bytes, sizeof bytes);
}

static SSL *new_ssl(const char *cert)
{
	SSL *ssl = SSL_new(context);

	ck_assert_int_eq(SSL_use_certificate_file(ssl, tls_file(cert), SSL_FILETYPE_PEM), 1);
	ck_assert_int_eq(SSL_use_PrivateKey_file(ssl, tls_file("leaf.key"), SSL_FILETYPE_PEM), 1);
	SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
	SSL_set_accept_state(ssl);
	return ssl;
}

static void connect_to_server(struct mock_connection *c)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM, 0);

	memcpy(address.sun_path, rig.servers.at[0].socket_path, sizeof address.sun_path - 1);
	ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
	ck_assert_int_eq(uv_pipe_init(&rig.loop, &c->server, 0), 0);
	ck_assert_int_eq(uv_pipe_open(&c->server, fd), 0);
	ck_assert_int_eq(uv_read_start((uv_stream_t *)&c->server, on_room, on_server), 0);
}

static void on_connection(uv_stream_t *stream, int status)
{
	struct mock_connection *c;

	ck_assert_int_eq(status, 0);
	ck_assert_uint_lt(mock.count, MOCK_CONNECTIONS_MAX);
	c = &mock.at[mock.count++];
	c->manner = mock.manner;
	c->wire = BIO_new(BIO_s_mem());
	c->heard = BIO_new(BIO_s_mem());
	c->ssl = new_ssl(c->manner == MOCK_WRONG_HOST ? "other.crt" : "server.crt");
	connect_to_server(c);
	ck_assert_int_eq(uv_idle_init(&rig.loop, &c->turns), 0);
	ck_assert_int_eq(uv_tcp_init(&rig.loop, &c->client), 0);
	c->client.data = c->server.data = c->turns.data = c;
	ck_assert_int_eq(uv_accept(stream, (uv_stream_t *)&c->client), 0);
	(void)uv_tcp_nodelay(&c->client, 1);
	ck_assert_int_eq(uv_read_start((uv_stream_t *)&c->client, on_room, on_client), 0);
}

void mock_open(int version, const char *password)
{
	struct sockaddr_in address;
	int len = sizeof address;

	secret = password;
	rig_open(1, &(struct server_options){.password = password});
	context = SSL_CTX_new(TLS_server_method());
	ck_assert_int_eq(SSL_CTX_set_min_proto_version(context, version), 1);
	ck_assert_int_eq(SSL_CTX_set_max_proto_version(context, version), 1);
	ck_assert_int_eq(uv_ip4_addr("127.0.0.1", 0, &address), 0);
	ck_assert_int_eq(uv_tcp_init(&rig.loop, &listener), 0);
	ck_assert_int_eq(uv_tcp_bind(&listener, (struct sockaddr *)&address, 0), 0);
	ck_assert_int_eq(uv_listen((uv_stream_t *)&listener, 16, on_connection), 0);
	ck_assert_int_eq(uv_tcp_getsockname(&listener, (struct sockaddr *)&address, &len), 0);
	(void)snprintf(rig.urls[0], sizeof rig.urls[0], "rediss://:%s@127.0.0.1:%u", password,
		       ntohs(address.sin_port));
	rig.options.tls_ca_file = tls_file("ca.crt");
}

/* ---- The end --------------------------------------------------------------------------------- */

static bool all_have_ended(void *data)
{
	(void)data;
	for (size_t i = 0; i < mock.count; i++) {
		if (!mock.at[i].ended) {
			return false;
		}
	}
	return true;
}

void mock_close(void)
{
	close_sync(&rig.loop, rig.client);
	rig.client = NULL;
	uv_close((uv_handle_t *)&listener, NULL);
	loop_until(&rig.loop, all_have_ended, NULL, "all that the client has sent is here");
	for (struct mock_connection *c = mock.at; c < mock.at + mock.count; c++) {
		uv_close((uv_handle_t *)&c->client, NULL);
		uv_close((uv_handle_t *)&c->server, NULL);
		uv_close((uv_handle_t *)&c->turns, NULL);
		SSL_free(c->ssl);
		BIO_free(c->wire);
		BIO_free(c->heard);
	}
	SSL_CTX_free(context);
	loop_turn(&rig.loop);
}
