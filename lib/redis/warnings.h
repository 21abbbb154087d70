/* warnings.h - issues the warnings of a client. */
#ifndef RLK_REDIS_WARNINGS_H
#define RLK_REDIS_WARNINGS_H

#include <redlock/redlock.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RLK_WARNING_KINDS (REDLOCK_WARNING_NO_EXPIRY + 1)
/* The highest limit that any kind has. */
#define RLK_WARNINGS_MAX 64

/* What to do about a key that never expires, in the warning and in errors. */
#define RLK_NO_EXPIRY_STEP                                                                         \
	"use another name or key format if the key holds other data, or delete it if it is an "    \
	"abandoned lock"

struct rlk_link;
struct rlk_links;

/* A warning that is waiting for on_warning. It is one block from the client's allocator. */
struct rlk_pending_warning {
	struct rlk_pending_warning *next;
	struct redlock_warning warning;
	char strings[];
};

/* The state that all links of a client share. */
struct rlk_warnings {
	/* Receives the lines for completions and the packages' logs, or is NULL. It runs inside
	 * hiredis, so it may only queue the line. */
	void (*queue)(const char *line, void *data);
	void *data;
	struct redlock_error *error; /* Receives warnings while the client is being created. */
	bool in_error;		     /* At least one warning was stored there. */
	bool has_callback;	     /* The program has set on_warning. */
	unsigned tls_reloads;	     /* How often the TLS files have been reloaded. */
	struct rlk_pending_warning *pending; /* Oldest first. */
	/* The warnings issued so far. */
	uint8_t counts[RLK_WARNING_KINDS];
	uint64_t causes[RLK_WARNING_KINDS][RLK_WARNINGS_MAX];
};

/* Sends a warning to all outlets, unless @kind has reached its limit or has already been issued for
 * @cause, which is any number that identifies the condition. */
void rlk_warn(struct rlk_links *all, enum redlock_warning_kind kind, uint64_t cause,
	      const char *subject, const char *format, ...) __attribute__((format(printf, 5, 6)));
/* Frees the oldest pending warning, which must exist. */
void rlk_warnings_pop(struct rlk_links *all);
/* Frees all pending warnings, and queues no further ones for on_warning. */
void rlk_warnings_close(struct rlk_links *all);

/* Warns once about a key that expires but is not a string. @type is "" if it is unknown. */
void rlk_warn_of_type(struct rlk_link *link, const char *key, size_t key_len, const char *type);
/* Warns that the TLS files cannot be reloaded, once for each reason until a reload succeeds. */
void rlk_warn_of_tls_files(struct rlk_links *all, const char *why);
/* Warns about the lock on the resource @name, once for each name. @kind is
 * REDLOCK_WARNING_MAX_HOLD, REDLOCK_WARNING_RENEWED, REDLOCK_WARNING_LOST or
 * REDLOCK_WARNING_NO_EXPIRY. */
void rlk_warn_of_lock(struct rlk_links *all, enum redlock_warning_kind kind, const char *name,
		      size_t len);

#endif
