/* tls_pem.c - load certificates and a key from PEM files into an OpenSSL context.
 *
 * OpenSSL's own functions for files read without a limit, and wait for a pipe that has no writer.
 * So each file is read here, and OpenSSL parses the copy. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "../redis/tls.h"
#include "../text/file.h"
#include "../text/secret.h"
#include "openssl.h"

/* The functions below return NULL, or what is wrong. */

static const char no_memory[] = "out of memory";

/* ---- Bytes ----------------------------------------------------------------------------------- */

static const char *copy(int fd, BIO *pem)
{
	const char *wrong = NULL;
	char bytes[4096];
	size_t total = 0;
	ssize_t got = 0;

	while (wrong == NULL && (got = rlk_file_read(fd, bytes, sizeof bytes)) > 0) {
		total += (size_t)got;
		if (total > RLK_TLS_FILE_MAX) {
			wrong = "larger than " RLK_TLS_FILE_MAX_TEXT;
		} else if (BIO_write(pem, bytes, (int)got) != got) {
			wrong = no_memory;
		}
	}
	rlk_wipe(bytes, sizeof bytes);
	/* A directory is reported as a file without certificates. */
	return got < 0 && errno != EISDIR ? strerror(errno) : wrong;
}

/* A pipe that has a writer is read to its end, as for the shell's <(command). */
static const char *read_file(const char *path, BIO *pem)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	const char *wrong;

	if (fd < 0) {
		return strerror(errno);
	}
	wrong = fcntl(fd, F_SETFL, 0) == 0 ? copy(fd, pem) : strerror(errno);
	close(fd);
	return wrong;
}

/* ---- Contents -------------------------------------------------------------------------------- */

/* Without this, OpenSSL would ask for the passphrase at the terminal. */
static int on_passphrase(char *out, int size, int writing, void *encrypted)
{
	(void)out, (void)size, (void)writing;
	*(bool *)encrypted = true;
	return -1;
}

static const char *use_key(SSL_CTX *context, BIO *pem)
{
	bool encrypted = false;
	EVP_PKEY *key = PEM_read_bio_PrivateKey(pem, NULL, on_passphrase, &encrypted);
	bool used = key != NULL && SSL_CTX_use_PrivateKey(context, key) == 1;

	EVP_PKEY_free(key);
	if (used) {
		return NULL;
	}
	return encrypted ? "encrypted with a passphrase, which is not supported"
			 : "no PEM private key in it";
}

static bool add(SSL_CTX *context, enum rlk_tls_files which, X509 *cert, bool first)
{
	if (which == RLK_TLS_CA) {
		return X509_STORE_add_cert(SSL_CTX_get_cert_store(context), cert) == 1;
	}
	return first ? SSL_CTX_use_certificate(context, cert) == 1
		     : SSL_CTX_add1_chain_cert(context, cert) == 1;
}

static const char *use_certificates(SSL_CTX *context, enum rlk_tls_files which, BIO *pem)
{
	bool encrypted, added = true, first = true;
	unsigned long end;
	X509 *cert;

	while (added &&
	       (cert = PEM_read_bio_X509_AUX(pem, NULL, on_passphrase, &encrypted)) != NULL) {
		added = add(context, which, cert, first);
		first = false;
		X509_free(cert);
	}
	if (!added) {
		return "OpenSSL refuses a certificate in it, perhaps as too weak";
	}
	if (first) {
		return "no PEM certificate in it";
	}
	end = ERR_peek_last_error();
	return ERR_GET_LIB(end) == ERR_LIB_PEM && ERR_GET_REASON(end) == PEM_R_NO_START_LINE
		       ? NULL
		       : "a certificate in it is damaged or incomplete";
}

/* ---- Files ----------------------------------------------------------------------------------- */

static const char *load(SSL_CTX *context, enum rlk_tls_files which, const char *path)
{
	BIO *pem = BIO_new(BIO_s_mem()); /* OpenSSL wipes it when it grows or is freed. */
	const char *wrong = pem != NULL ? read_file(path, pem) : no_memory;

	if (wrong == NULL) {
		wrong = which == RLK_TLS_KEY ? use_key(context, pem)
					     : use_certificates(context, which, pem);
	}
	BIO_free(pem);
	return wrong;
}

static bool refuse(enum rlk_tls_files which, const char *wrong, char *why, size_t size)
{
	static const char *const options[] = {[RLK_TLS_CA] = "tls_ca_file",
					      [RLK_TLS_KEY] = "tls_key_file",
					      [RLK_TLS_CERT] = "tls_cert_file"};

	snprintf(why, size, "%s: %s", options[which], wrong);
	return false;
}

bool rlk_tls_load(SSL_CTX *context, const struct rlk_tls_file *files, char *why, size_t size)
{
	/* With the key first, OpenSSL accepts each file by itself, and a mismatch shows at the end.
	 */
	static const enum rlk_tls_files order[] = {RLK_TLS_CA, RLK_TLS_KEY, RLK_TLS_CERT};
	const char *path, *wrong;
	int i;

	if (files[RLK_TLS_CA].path == NULL) {
		SSL_CTX_set_default_verify_paths(context);
	}
	for (i = 0; i < RLK_TLS_FILES; i++) {
		path = files[order[i]].path;
		wrong = path != NULL ? load(context, order[i], path) : NULL;
		if (wrong != NULL) {
			return refuse(order[i], wrong, why, size);
		}
	}
	return files[RLK_TLS_KEY].path == NULL || SSL_CTX_check_private_key(context) == 1 ||
	       refuse(RLK_TLS_KEY, "not the key of tls_cert_file", why, size);
}
