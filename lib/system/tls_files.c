/* tls_files.c - reads the certificate and key files when the client is opened, and again before a
 * new connection if they have changed.
 *
 * Certificates are renewed while programs run. A file may be read while it is being written, or
 * before its counterpart is, so a failure leaves the previous certificates in use. A file that
 * cannot be read is tried again for each connection, because the cause may lie outside the file.
 * Contents that cannot be used are not parsed again until one of the files changes.
 *
 * OpenSSL's own functions for files read without a limit, and wait for a pipe that has no writer.
 * So each file is read here, and OpenSSL parses the copy. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../messages/status.h"
#include "../parse/file.h"
#include "../redis/tls.h"
#include "../util/secret.h"
#include "fork_gate.h"
#include "openssl.h"

#define FIRST_CAPACITY 4096
#define DIR_MAX 4096

#ifdef __APPLE__
#define st_mtim st_mtimespec
#endif

/* ---- Reading a file -------------------------------------------------------------------------- */

/* The functions that return a string return NULL on success, or else an error message. */

static const char no_memory[] = "TLS: out of memory";
static const char too_large[] = "larger than " RLK_TLS_FILE_MAX_TEXT;

static void free_bytes(const struct rlk_tls *tls, const struct rlk_tls_file *file)
{
	if (file->bytes != NULL) {
		rlk_wipe(file->bytes, file->len);
		tls->allocator->free(file->bytes, tls->allocator->data);
	}
}

static bool grow(const struct rlk_tls *tls, struct rlk_tls_file *file, size_t capacity)
{
	char *bytes = tls->allocator->calloc(1, capacity, tls->allocator->data);

	if (bytes == NULL) {
		return false;
	}
	if (file->bytes != NULL) {
		memcpy(bytes, file->bytes, file->len);
	}
	free_bytes(tls, file);
	file->bytes = bytes;
	return true;
}

/* The size in the stamp is only a hint: a pipe has none, and a file may grow. */
static const char *read_bytes(const struct rlk_tls *tls, struct rlk_tls_file *file, int fd)
{
	size_t capacity = (size_t)file->stamp.size + FIRST_CAPACITY;
	ssize_t got;

	for (; grow(tls, file, capacity); capacity *= 2) {
		got = rlk_file_read(fd, file->bytes + file->len, capacity - file->len);
		if (got < 0) {
			rlk_wipe(file->bytes, capacity);
			/* A directory is reported as a file without certificates. */
			return errno == EISDIR ? NULL : strerror(errno);
		}
		file->len += (size_t)got;
		if (file->len > RLK_TLS_FILE_MAX) {
			return too_large;
		}
		if (file->len < capacity) {
			return NULL;
		}
	}
	return no_memory;
}

/* With @may_wait, a pipe that has a writer is read to its end, as for the shell's <(command). */
static const char *read_file(const struct rlk_tls *tls, struct rlk_tls_file *file, bool may_wait)
{
	const char *error;
	int fd;

	if (!file->regular && !may_wait) {
		return "not a regular file";
	}
	if (file->stamp.size > RLK_TLS_FILE_MAX) {
		return too_large;
	}
	fd = open(file->path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
	if (fd < 0) {
		return strerror(errno);
	}
	error = may_wait && fcntl(fd, F_SETFL, 0) != 0 ? strerror(errno)
						       : read_bytes(tls, file, fd);
	close(fd);
	return error;
}

/* Whether OpenSSL skips a byte order mark depends on its version, and on what precedes the mark in
 * a concatenation of files. It always skips empty lines. */
static void blank_byte_order_marks(struct rlk_tls_file *file)
{
	static const char marked[] = "\xef\xbb\xbf-----BEGIN ";
	size_t i;

	for (i = 0; i + sizeof marked - 1 <= file->len; i++) {
		if (file->bytes[i] == marked[0] &&
		    memcmp(file->bytes + i, marked, sizeof marked - 1) == 0) {
			memset(file->bytes + i, '\n', 3);
		}
	}
}

/* ---- Reloading changed files ----------------------------------------------------------------- */

static bool stat_file(struct rlk_tls_file *file)
{
	struct stat found;

	if (stat(file->path, &found) != 0) {
		return false;
	}
	file->regular = S_ISREG(found.st_mode);
	file->stamp = (struct rlk_tls_stamp){
		.device = (uint64_t)found.st_dev,
		.inode = (uint64_t)found.st_ino,
		.size = (uint64_t)found.st_size,
		.written_s = (int64_t)found.st_mtim.tv_sec,
		.written_ns = (int64_t)found.st_mtim.tv_nsec,
	};
	return true;
}

/* A failure leaves @file with its old stamp, so the next call tries again. */
static const char *refresh(struct rlk_tls *tls, struct rlk_tls_file *file)
{
	struct rlk_tls_file next = {.path = file->path};
	bool first = file->bytes == NULL;
	const char *error;

	if (file->path == NULL || (!first && !file->regular)) {
		return NULL;
	}
	if (!stat_file(&next)) {
		return strerror(errno);
	}
	if (!first && memcmp(&next.stamp, &file->stamp, sizeof next.stamp) == 0) {
		return NULL;
	}
	error = read_file(tls, &next, first);
	if (error != NULL) {
		free_bytes(tls, &next);
		return error;
	}
	blank_byte_order_marks(&next);
	free_bytes(tls, file);
	*file = next;
	tls->unparsed = true;
	return NULL;
}

/* This stays outside the fork gate: it may wait for a pipe, and calls the program's allocator. */
static int refresh_all(struct rlk_tls *tls, struct redlock_error *error)
{
	enum rlk_tls_files which;
	const char *wrong;

	for (which = 0; which < RLK_TLS_FILES; which++) {
		wrong = refresh(tls, &tls->files[which]);
		if (wrong != NULL) {
			return wrong == no_memory ? rlk_error_of_status(error, REDLOCK_ENOMEM)
						  : rlk_tls_refuse(which, wrong, error);
		}
	}
	return 0;
}

static int parse_all(struct rlk_tls *tls, struct redlock_error *error)
{
	int status;

	rlk_fork_gate_enter(RLK_GATE_BRIEF);
	status = rlk_tls_load(&tls->context, tls->files, error);
	rlk_fork_gate_leave(RLK_GATE_BRIEF);
	tls->unparsed = status == REDLOCK_ENOMEM;
	return status == REDLOCK_ENOMEM ? rlk_error_of_status(error, REDLOCK_ENOMEM) : status;
}

/* ---- What all connections share -------------------------------------------------------------- */

/* Stores @path as an absolute path, because the program may change its working directory. */
static bool store_path(struct rlk_tls *tls, enum rlk_tls_files which, const char *path)
{
	char cwd[DIR_MAX] = "";
	size_t size;

	if (path == NULL) {
		return true;
	}
	if (path[0] != '/' && path[0] != '\0' && getcwd(cwd, sizeof cwd - 1) != NULL) {
		strcat(cwd, "/");
	}
	size = strlen(cwd) + strlen(path) + 1;
	tls->files[which].path = tls->allocator->calloc(1, size, tls->allocator->data);
	if (tls->files[which].path != NULL) {
		snprintf(tls->files[which].path, size, "%s%s", cwd, path);
	}
	return tls->files[which].path != NULL;
}

static int start_openssl(struct rlk_tls *tls, struct redlock_error *error)
{
	char why[sizeof error->text];

	if (!rlk_openssl_load(why, sizeof why)) {
		return rlk_error(error, REDLOCK_EUNSUPPORTED, "%s", why);
	}
	/* OpenSSL would free its tables in exit(), while a client's thread may still be using them.
	 */
	OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, NULL);
	tls->socket = rlk_tls_socket();
	ERR_clear_error();
	return tls->socket == NULL ? rlk_error_of_status(error, REDLOCK_ENOMEM) : 0;
}

int rlk_tls_open(struct rlk_tls *tls, const struct redlock_options *options,
		 struct redlock_error *error)
{
	int status;

	rlk_fork_gate_enter(RLK_GATE_BRIEF);
	status = start_openssl(tls, error);
	rlk_fork_gate_leave(RLK_GATE_BRIEF);
	if (status != 0) {
		return status;
	}
	tls->allocator = options->allocator;
	if (!store_path(tls, RLK_TLS_CA, options->tls_ca_file) ||
	    !store_path(tls, RLK_TLS_CERT, options->tls_cert_file) ||
	    !store_path(tls, RLK_TLS_KEY, options->tls_key_file)) {
		return rlk_error_of_status(error, REDLOCK_ENOMEM);
	}
	status = refresh_all(tls, error);
	return status != 0 ? status : parse_all(tls, error);
}

enum rlk_tls_renewal rlk_tls_renew(struct rlk_tls *tls, struct redlock_error *error)
{
	if (refresh_all(tls, error) != 0) {
		return RLK_TLS_FAILED;
	}
	if (!tls->unparsed) {
		return RLK_TLS_UNCHANGED;
	}
	return parse_all(tls, error) == 0 ? RLK_TLS_RELOADED : RLK_TLS_FAILED;
}

void rlk_tls_close(struct rlk_tls *tls)
{
	int i;

	if (tls->allocator == NULL) {
		return; /* TLS was never opened, so OpenSSL may not be loaded. */
	}
	for (i = 0; i < RLK_TLS_FILES; i++) {
		free_bytes(tls, &tls->files[i]);
		if (tls->files[i].path != NULL) {
			tls->allocator->free(tls->files[i].path, tls->allocator->data);
		}
	}
	rlk_fork_gate_enter(RLK_GATE_BRIEF);
	SSL_CTX_free(tls->context);
	BIO_meth_free(tls->socket);
	rlk_fork_gate_leave(RLK_GATE_BRIEF);
	*tls = (struct rlk_tls){0};
}
