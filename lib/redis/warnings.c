/* warnings.c - issues the warnings of a client. Every warning passes through rlk_warn():
 *
 *   rlk_warn() --+--> on_warning, in the client's next turn
 *                +--> the trace, with the prefix "warning: "
 *                +--> the error of redlock_client_new(), while that function runs
 *                +--> completions and the packages' logs, after it has returned
 *
 * The packages log the lines of the last outlet unchanged, so those must not mention C options or
 * command-line flags. The exception is a TLS file, which each platform names in its own way. */
#include "warnings.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "../core/base/hash.h"
#include "../messages/status.h"
#include "link.h"
#include "server_error.h"
#include "server_info.h"

#define PREFIX "warning: "
#define TEXT_MAX 1024

/* Each kind has its own limit, so that it can neither flood the log nor crowd out other kinds. */
static unsigned limit_of(enum redlock_warning_kind kind)
{
	switch (kind) {
	case REDLOCK_WARNING_KEY_TYPE:
	case REDLOCK_WARNING_MAX_HOLD:
	case REDLOCK_WARNING_NO_EXPIRY:
		return 16;
	case REDLOCK_WARNING_TLS_RELOAD:
		return 32;
	default:
		return RLK_WARNINGS_MAX;
	}
}

static bool is_new(struct rlk_warnings *warnings, enum redlock_warning_kind kind, uint64_t cause)
{
	unsigned count = warnings->counts[kind], i = 0;

	while (i < count && warnings->causes[kind][i] != cause) {
		i++;
	}
	if (i < count || count == limit_of(kind)) {
		return false;
	}
	warnings->causes[kind][warnings->counts[kind]++] = cause;
	return true;
}

static void make_printable(char *text, size_t len)
{
	size_t i;

	for (i = 0; i < len; i++) {
		if (text[i] < ' ' || text[i] > '~') {
			text[i] = '?';
		}
	}
}

/* Most warnings arise inside hiredis, where the program could not safely call the library. If there
 * is no memory for the copy, only the other outlets receive the warning. */
static void add_pending(struct rlk_links *all, enum redlock_warning_kind kind, const char *subject,
			const char *text)
{
	size_t subject_size = strlen(subject) + 1, text_size = strlen(text) + 1;
	struct rlk_pending_warning **end = &all->warnings.pending, *added;

	added = all->allocator->calloc(1, sizeof *added + subject_size + text_size,
				       all->allocator->data);
	if (added == NULL) {
		return;
	}
	added->warning.kind = kind;
	added->warning.subject = memcpy(added->strings, subject, subject_size);
	added->warning.text = memcpy(added->strings + subject_size, text, text_size);
	make_printable(added->strings, subject_size - 1);
	while (*end != NULL) {
		end = &(*end)->next;
	}
	*end = added;
}

void rlk_warnings_pop(struct rlk_links *all)
{
	struct rlk_pending_warning *oldest = all->warnings.pending;

	all->warnings.pending = oldest->next;
	all->allocator->free(oldest, all->allocator->data);
}

void rlk_warnings_close(struct rlk_links *all)
{
	all->warnings.has_callback = false;
	while (all->warnings.pending != NULL) {
		rlk_warnings_pop(all);
	}
}

void rlk_warn(struct rlk_links *all, enum redlock_warning_kind kind, uint64_t cause,
	      const char *subject, const char *format, ...)
{
	const struct rlk_core *core = all->core;
	struct rlk_warnings *warnings = &all->warnings;
	char traced[sizeof PREFIX + TEXT_MAX], *text;
	va_list args;

	if (!is_new(warnings, kind, cause)) {
		return;
	}
	text = stpcpy(traced, PREFIX);
	va_start(args, format);
	vsnprintf(text, TEXT_MAX + 1, format, args);
	va_end(args);
	if (warnings->error != NULL) {
		rlk_error(warnings->error, 0, "%s%s%s",
			  warnings->in_error ? warnings->error->text : "",
			  warnings->in_error ? "; " : "", text);
		warnings->in_error = true;
	}
	make_printable(text, strlen(text));
	if (warnings->has_callback) {
		add_pending(all, kind, subject, text);
	}
	/* The packages already report max_hold_ms, in the at-risk notice of each lease. */
	if (warnings->queue != NULL && kind != REDLOCK_WARNING_MAX_HOLD) {
		warnings->queue(text, warnings->data);
	}
	if (core->ports->trace != NULL) { /* rlk_trace() would truncate the line. */
		core->ports->trace(core->world, traced);
	}
}

/* ---- Locks ----------------------------------------------------------------------------------- */

void rlk_warn_of_type(struct rlk_link *link, const char *key, size_t key_len, const char *type)
{
	char shown[RLK_KEY_SHOWN_MAX + 1], word[RLK_WORD_MAX] = "";
	bool known = type[0] != '\0';

	key_len = key_len < RLK_KEY_SHOWN_MAX ? key_len : RLK_KEY_SHOWN_MAX;
	rlk_server_text(link, shown, sizeof shown, key, key_len);
	if (known) {
		rlk_server_text(link, word, sizeof word, type, strlen(type));
	}
	rlk_warn(link->all, REDLOCK_WARNING_KEY_TYPE, rlk_digest(key, key_len), shown,
		 "the key '%s' %s%s and expires, so it is treated as a lock that another library "
		 "holds%s",
		 shown, known ? "has the type " : "is not a string", word,
		 known ? "" : " (to see its type, grant +type to the ACL user)");
}

static const char *describe_lease(enum redlock_warning_kind kind)
{
	switch (kind) {
	case REDLOCK_WARNING_MAX_HOLD:
		return "expires soon, because max_hold_ms allows no further renewal";
	case REDLOCK_WARNING_RENEWED:
		return "was renewed before it was left, so it lasts longer than its TTL: if the "
		       "TTL "
		       "is meant to count from the start, turn renewal off";
	default:
		return "expired or was lost before its scope ended, so another client may have "
		       "held "
		       "the lock during the work";
	}
}

void rlk_warn_of_lock(struct rlk_links *all, enum redlock_warning_kind kind, const char *name,
		      size_t len)
{
	char shown[RLK_KEY_SHOWN_MAX + 1] = "";

	len = len < RLK_KEY_SHOWN_MAX ? len : RLK_KEY_SHOWN_MAX;
	make_printable(memcpy(shown, name, len), len);
	if (kind == REDLOCK_WARNING_NO_EXPIRY) {
		rlk_warn(all, kind, rlk_digest(name, len), shown,
			 "waiting for the lock '%s' will not help, because its key never expires: "
			 "%s",
			 shown, RLK_NO_EXPIRY_STEP);
	} else {
		rlk_warn(all, kind, rlk_digest(name, len), shown, "the lease of '%s' %s", shown,
			 describe_lease(kind));
	}
}

/* ---- TLS files ------------------------------------------------------------------------------- */

void rlk_warn_of_tls_files(struct rlk_links *all, const char *why)
{
	rlk_warn(all, REDLOCK_WARNING_TLS_RELOAD,
		 rlk_digest(why, strlen(why)) + all->warnings.tls_reloads, "",
		 "the TLS files cannot be reloaded, so the previous ones are still used: %s", why);
}
