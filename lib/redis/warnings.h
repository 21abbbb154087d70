/* warnings.h - warns of servers and other clients that may give a lock two holders, of keys
 * that may not be locks, and of TLS files that cannot be reloaded. */
#ifndef RLK_REDIS_WARNINGS_H
#define RLK_REDIS_WARNINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A client gives no more warnings than this, so servers cannot flood the log. */
#define RLK_WARNINGS_MAX 128

struct rlk_link;
struct rlk_links;

/* Of all links of a client. */
struct rlk_warnings {
	/* Gets each warning, as the trace does; or NULL. It runs inside hiredis, so it may only
	 * queue the line. */
	void (*queue)(const char *line, void *data);
	void *data;
	bool accepts_unseen; /* No warning of failovers that may go unnoticed. */
	unsigned count;
	unsigned key_count;		   /* Those of them that are about keys. */
	unsigned tls_count;		   /* Those that are about TLS files. */
	unsigned tls_reloads;		   /* How often those files have been reloaded. */
	uint64_t causes[RLK_WARNINGS_MAX]; /* A digest for each warning so far. */
};

/* A log-in is over: note for reports whether the server may evict keys or fail over unnoticed, and
 * warn of that once. */
void rlk_warn_of_server(struct rlk_link *link);
/* A key that expires is not a string: warn of that once. @type: "" if it is not known. */
void rlk_warn_of_type(struct rlk_link *link, const char *key, size_t key_len, const char *type);
/* Warn that the TLS files cannot be reloaded, once for each reason until they have been. */
void rlk_warn_of_tls_files(struct rlk_links *all, const char *why);
/* Warn with the @len bytes at @line, unless that was done for the same @cause, a digest. */
void rlk_warn_once(struct rlk_links *all, uint64_t cause, const char *line, size_t len);

#endif
