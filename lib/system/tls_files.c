/* tls_files.c - the certificates and the key of the options: read when the client is opened, and
 * again before a new connection when they have changed.
 *
 * Certificates are renewed while programs run. A file may be looked at while it is being written,
 * or before its counterpart is: what cannot be used changes nothing, and is looked at again when it
 * has changed once more. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../redis/tls.h"
#include "openssl.h"

#define DIR_MAX 4096

#ifdef __APPLE__
#define st_mtim st_mtimespec
#endif

/* ---- Have they changed? ---------------------------------------------------------------------- */

/* Note what a file is now; returns whether that is something else than before. */
static bool look(struct rlk_tls_file *file)
{
	struct rlk_tls_stamp now = {0};
	struct stat found;
	bool changed;

	if (file->path != NULL && stat(file->path, &found) == 0) {
		now = (struct rlk_tls_stamp){
			.device = (uint64_t)found.st_dev,
			.inode = (uint64_t)found.st_ino,
			.size = (uint64_t)found.st_size,
			.written_s = (int64_t)found.st_mtim.tv_sec,
			.written_ns = (int64_t)found.st_mtim.tv_nsec,
		};
	}
	changed = memcmp(&now, &file->stamp, sizeof now) != 0;
	file->stamp = now;
	return changed;
}

static bool look_at_all(struct rlk_tls *tls)
{
	bool changed = false;
	int i;

	for (i = 0; i < RLK_TLS_FILES; i++) {
		changed |= look(&tls->files[i]);
	}
	return changed;
}

/* A copy, from the root: the program may go to another directory. */
static bool name(struct rlk_tls *tls, enum rlk_tls_files which, const char *path)
{
	char here[DIR_MAX] = "";
	size_t size;

	if (path == NULL) {
		return true;
	}
	if (path[0] != '/' && path[0] != '\0' && getcwd(here, sizeof here - 1) != NULL) {
		strcat(here, "/");
	}
	size = strlen(here) + strlen(path) + 1;
	tls->files[which].path = tls->allocator->calloc(1, size, tls->allocator->data);
	if (tls->files[which].path != NULL) {
		snprintf(tls->files[which].path, size, "%s%s", here, path);
	}
	return tls->files[which].path != NULL;
}

/* ---- What all connections share -------------------------------------------------------------- */

/* TLS 1.2 at least. OpenSSL's configuration, which is the machine's policy, may ask for more. */
static bool require_version(SSL_CTX *context)
{
	return SSL_CTX_get_min_proto_version(context) >= TLS1_2_VERSION ||
	       SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) == 1;
}

/* NULL on failure, with *@status and @why set. */
static SSL_CTX *make_context(const struct rlk_tls *tls, int *status, char *why, size_t size)
{
	SSL_CTX *context = SSL_CTX_new(TLS_client_method());

	if (context == NULL || !require_version(context)) {
		ERR_clear_error();
		SSL_CTX_free(context);
		snprintf(why, size, "TLS: out of memory");
		*status = REDLOCK_ENOMEM;
		return NULL;
	}
	SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
	SSL_CTX_set_mode(context, SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
	SSL_CTX_set_read_ahead(context, 1); /* One system call for a record, not two. */
	rlk_tls_verify(context);
	*status = rlk_tls_load(context, tls->files, why, size) ? 0 : REDLOCK_EINVAL;
	ERR_clear_error();
	if (*status != 0) {
		SSL_CTX_free(context);
		return NULL;
	}
	return context;
}

int rlk_tls_open(struct rlk_tls *tls, const struct redlock_options *options, char *why, size_t size)
{
	int status;

	if (!rlk_openssl_load(why, size)) {
		return REDLOCK_EUNSUPPORTED;
	}
	/* OpenSSL would free its tables in exit(), while a client's thread may still be using them.
	 */
	OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, NULL);
	tls->allocator = options->allocator;
	tls->socket = rlk_tls_socket();
	if (tls->socket == NULL || !name(tls, RLK_TLS_CA, options->tls_ca_file) ||
	    !name(tls, RLK_TLS_CERT, options->tls_cert_file) ||
	    !name(tls, RLK_TLS_KEY, options->tls_key_file)) {
		ERR_clear_error();
		snprintf(why, size, "TLS: out of memory");
		return REDLOCK_ENOMEM;
	}
	(void)look_at_all(tls);
	tls->context = make_context(tls, &status, why, size);
	return status;
}

bool rlk_tls_renew(struct rlk_tls *tls, char *news, size_t size)
{
	char why[RLK_NODE_ERROR_MAX / 2];
	SSL_CTX *context;
	int status;

	if (!look_at_all(tls)) {
		return false;
	}
	context = make_context(tls, &status, why, sizeof why);
	if (context == NULL) {
		snprintf(news, size, "%s; the previous ones are still used", why);
		return true;
	}
	SSL_CTX_free(tls->context); /* Connections keep what they need of it. */
	tls->context = context;
	snprintf(news, size, "they were reloaded");
	return true;
}

void rlk_tls_close(struct rlk_tls *tls)
{
	int i;

	if (tls->allocator == NULL) {
		return; /* Not opened: there may be no OpenSSL to call. */
	}
	for (i = 0; i < RLK_TLS_FILES; i++) {
		if (tls->files[i].path != NULL) {
			tls->allocator->free(tls->files[i].path, tls->allocator->data);
		}
	}
	SSL_CTX_free(tls->context);
	BIO_meth_free(tls->socket);
	*tls = (struct rlk_tls){0};
}
