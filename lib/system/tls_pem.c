/* tls_pem.c - create an OpenSSL context from the contents of PEM files, which tls_files.c reads. */
#include <stdio.h>

#include "../messages/status.h"
#include "../redis/tls.h"
#include "openssl.h"

/* ---- One file -------------------------------------------------------------------------------- */

/* The functions that return a string return NULL on success, or else an error message. */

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

int rlk_tls_refuse(enum rlk_tls_files which, const char *wrong, struct redlock_error *error)
{
	static const char *const options[] = {[RLK_TLS_CA] = "tls_ca_file",
					      [RLK_TLS_KEY] = "tls_key_file",
					      [RLK_TLS_CERT] = "tls_cert_file"};

	return rlk_error_about(error, options[which], "%s", wrong);
}

static int use_file(SSL_CTX *context, enum rlk_tls_files which, const struct rlk_tls_file *file,
		    struct redlock_error *error)
{
	BIO *pem = BIO_new_mem_buf(file->bytes, (int)file->len);
	const char *wrong;

	if (pem == NULL) {
		return REDLOCK_ENOMEM;
	}
	wrong = which == RLK_TLS_KEY ? use_key(context, pem)
				     : use_certificates(context, which, pem);
	BIO_free(pem);
	return wrong == NULL ? 0 : rlk_tls_refuse(which, wrong, error);
}

/* ---- The context ----------------------------------------------------------------------------- */

static int use_files(SSL_CTX *context, const struct rlk_tls_file *files,
		     struct redlock_error *error)
{
	/* If the key is loaded before the certificate, OpenSSL accepts each file separately, and
	 * the final check reports a mismatch. */
	static const enum rlk_tls_files order[] = {RLK_TLS_CA, RLK_TLS_KEY, RLK_TLS_CERT};
	int i, status = 0;

	if (files[RLK_TLS_CA].path == NULL) {
		SSL_CTX_set_default_verify_paths(context);
	} else {
		/* An authority that the user names is trusted even if it is not a root. */
		X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
	}
	for (i = 0; i < RLK_TLS_FILES && status == 0; i++) {
		if (files[order[i]].path != NULL) {
			status = use_file(context, order[i], &files[order[i]], error);
		}
	}
	if (status == 0 && files[RLK_TLS_KEY].path != NULL &&
	    SSL_CTX_check_private_key(context) != 1) {
		return rlk_tls_refuse(RLK_TLS_KEY, "not the key of tls_cert_file", error);
	}
	return status;
}

/* Requires TLS 1.2, unless the system's OpenSSL configuration requires a later version. */
static bool require_version(SSL_CTX *context)
{
	return SSL_CTX_get_min_proto_version(context) >= TLS1_2_VERSION ||
	       SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1;
}

int rlk_tls_load(SSL_CTX **context, const struct rlk_tls_file *files, struct redlock_error *error)
{
	SSL_CTX *next = SSL_CTX_new(TLS_client_method());
	int status = REDLOCK_ENOMEM;

	if (next != NULL && require_version(next)) {
		SSL_CTX_set_options(next, SSL_OP_NO_RENEGOTIATION);
		SSL_CTX_set_mode(next, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
		SSL_CTX_set_read_ahead(next, 1); /* Read a record in one system call, not two. */
		rlk_tls_verify(next);
		status = use_files(next, files, error);
	}
	ERR_clear_error();
	if (status != 0) {
		SSL_CTX_free(next);
		return status;
	}
	SSL_CTX_free(*context); /* Open connections hold their own references. */
	*context = next;
	return 0;
}
