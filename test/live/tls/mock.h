/* mock.h - the server's end of TLS, in front of a real server without TLS.
 *
 * It records every byte that a client sends, and fails the test if one is not part of a TLS record.
 * It also decides how replies are cut into records and writes. It runs on the loop of the rig, as
 * the client does. There is one for each test. */
#ifndef REDLOCK_TEST_MOCK_H
#define REDLOCK_TEST_MOCK_H

#include <openssl/ssl.h>

#include "tls_rig.h"

enum mock_manner {
	MOCK_HONEST,
	MOCK_TINY_RECORDS, /* One record for each byte of a reply, all in one write. */
	MOCK_PIECES,	   /* 37 bytes of ciphertext in each turn of the loop. */
	MOCK_LAST_WORDS,   /* Answers with MOCK_ERROR and close_notify, in one write. */
	MOCK_SILENT,	   /* Never answers the handshake. */
	MOCK_PLAIN,	   /* Answers the handshake in RESP. */
	MOCK_WRONG_HOST,   /* Shows a certificate for another host. */
};

#define MOCK_ERROR "ERR max number of clients reached"
#define MOCK_CONNECTIONS_MAX 256

struct mock_connection {
	BIO *wire;  /* All that the client has sent. */
	BIO *heard; /* What was decrypted of it. */
	bool ended; /* By the client: the mock never closes a socket before mock_close(). */
	/* The rest is its own. */
	enum mock_manner manner;
	SSL *ssl;
	uv_tcp_t client;
	uv_pipe_t server;
	uv_idle_t turns;
	size_t sent;
};

struct mock {
	enum mock_manner manner; /* Of connections from now on. */
	size_t count;
	struct mock_connection at[MOCK_CONNECTIONS_MAX];
};

extern struct mock mock;

/* rig_open() with one server, whose URL leads through the mock and has @password. @version is
 * TLS1_2_VERSION or TLS1_3_VERSION. */
void mock_open(int version, const char *password);
/* Close rig.client, wait for its last bytes, and close the mock. */
void mock_close(void);

/* Does @bytes, which is wire or heard, contain @text? */
bool mock_has(BIO *bytes, const char *text);

#endif
