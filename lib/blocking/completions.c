/* completions.c - a queue of results, for a program that waits for many operations at once.
 *
 * The file descriptor is readable as long as the queue is not empty. It is written to when the
 * first entry is added, and read when the last one is taken. The write happens outside the guard,
 * because the thread that it wakes would otherwise go back to sleep on the guard. */
#include "completions.h"

#include <pthread.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>
#if defined __linux__ && !defined RLK_PORTABLE
#include <sys/eventfd.h>
#define HAVE_EVENTFD
#endif

#include "../messages/status.h"
#include "../redis/platform.h"
#include "../util/secret.h"
#include "../util/standard_streams.h"
#include "call.h"

/* Further warnings are dropped until the program takes a result. */
#define WARNINGS_SIZE_MAX 65536

/* The warnings that one thread took last. It may still be reading them when another thread takes
 * the next result. */
struct lent_warnings {
	struct lent_warnings *next;
	pthread_t thread;
	char *lines;
};

struct redlock_completions {
	pthread_mutex_t guard;
	pthread_mutex_t writing; /* Locked under the guard, and unlocked after the write. */
	struct rlk_completion *first, **last;
	int fds[2];	/* The read and write ends, which are the same with eventfd(). */
	unsigned users; /* References from the program and from operations in progress. */
	struct rlk_process process;
	char *warnings; /* Warnings to deliver with the next result, or NULL. */
	struct lent_warnings *lent;
};

/* ---- The file descriptor --------------------------------------------------------------------- */

static int open_fds(int fds[2])
{
#ifdef HAVE_EVENTFD
	fds[0] = fds[1] = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	return fds[0] < 0 ? -1 : 0;
#else
	return uv_pipe(fds, UV_NONBLOCK_PIPE, UV_NONBLOCK_PIPE);
#endif
}

static void close_fds(const int fds[2])
{
	close(fds[0]);
	if (fds[1] != fds[0]) {
		close(fds[1]);
	}
}

/* The write always fits, because the descriptor never holds more than one. */
static bool set_readable(const struct redlock_completions *completions, bool readable)
{
	uint64_t one = 1;
	ssize_t done = readable ? write(completions->fds[1], &one, sizeof one)
				: read(completions->fds[0], &one, sizeof one);

	return done > 0;
}

/* Unlock completions->guard, and make the descriptor readable. */
static void unlock_and_wake(struct redlock_completions *completions, int cancel_state)
{
	pthread_mutex_lock(&completions->writing);
	pthread_mutex_unlock(&completions->guard);
	set_readable(completions, true);
	rlk_guard_unlock(&completions->writing, cancel_state);
}

/* The caller must hold completions->guard. If it has not waited for the descriptor, it may have
 * taken the last entry before the write. */
static void set_unreadable(struct redlock_completions *completions)
{
	if (!set_readable(completions, false)) {
		pthread_mutex_lock(&completions->writing);
		set_readable(completions, false);
		pthread_mutex_unlock(&completions->writing);
	}
}

/* ---- Warnings -------------------------------------------------------------------------------- */

/* Append @more to *@lines, which may be NULL. Does nothing if the size limit would be exceeded, or
 * if out of memory. */
static void add_lines(char **lines, const char *more)
{
	size_t used = *lines != NULL ? strlen(*lines) + 1 : 0, size = strlen(more) + 1;
	char *longer = used + size <= WARNINGS_SIZE_MAX ? realloc(*lines, used + size) : NULL;

	if (longer == NULL) {
		return;
	}
	if (used > 0) {
		longer[used - 1] = '\n';
	}
	memcpy(longer + used, more, size);
	*lines = longer;
}

void rlk_completion_queue_warning(const char *line, void *client)
{
	add_lines(&((struct redlock_blocking *)client)->warnings, line);
}

/* The caller must hold completions->guard. If out of memory, the warnings are kept for the next
 * result. */
static const char *take_warnings(struct redlock_completions *completions)
{
	struct lent_warnings **at = &completions->lent;

	while (*at != NULL && pthread_equal((*at)->thread, pthread_self()) == 0) {
		at = &(*at)->next;
	}
	if (*at == NULL) {
		*at = calloc(1, sizeof **at);
	}
	if (*at == NULL) {
		return NULL;
	}
	free((*at)->lines);
	(*at)->thread = pthread_self();
	(*at)->lines = completions->warnings;
	completions->warnings = NULL;
	return (*at)->lines;
}

/* ---- Entries --------------------------------------------------------------------------------- */

static void free_entry(struct rlk_completion *entry)
{
	if (entry->on_end != NULL) {
		entry->on_end(entry, false);
	}
	rlk_wipe(&entry->result.holder, sizeof entry->result.holder);
	free(entry);
}

static void free_lent(struct lent_warnings *lent)
{
	struct lent_warnings *next;

	for (; lent != NULL; lent = next) {
		next = lent->next;
		free(lent->lines);
		free(lent);
	}
}

static void drop(struct redlock_completions *completions)
{
	int cancel_state = rlk_guard_lock(&completions->guard);
	bool last = --completions->users == 0;
	struct rlk_completion *entry, *next;

	rlk_guard_unlock(&completions->guard, cancel_state);
	if (!last) {
		return;
	}
	for (entry = completions->first; entry != NULL; entry = next) {
		next = entry->next;
		free_entry(entry);
	}
	free(completions->warnings);
	free_lent(completions->lent);
	close_fds(completions->fds);
	pthread_mutex_destroy(&completions->guard);
	pthread_mutex_destroy(&completions->writing);
	rlk_process_forget(&completions->process);
	free(completions);
}

int rlk_completion_open(struct rlk_completion *entry, struct redlock_completions *completions,
			void *data)
{
	int cancel_state;

	entry->result.data = data;
	if (completions == NULL) {
		return 0;
	}
	if (rlk_is_forked(&completions->process)) {
		return REDLOCK_EFORKED;
	}
	cancel_state = rlk_guard_lock(&completions->guard);
	completions->users++;
	rlk_guard_unlock(&completions->guard, cancel_state);
	entry->completions = completions;
	return 0;
}

void rlk_completion_drop(struct rlk_completion *entry)
{
	struct redlock_completions *completions = entry->completions;

	free_entry(entry);
	if (completions != NULL) {
		drop(completions);
	}
}

void rlk_completion_done(struct rlk_completion *entry, const struct rlk_call *call)
{
	struct redlock_completions *completions = entry->completions;
	struct redlock_blocking *client = call->client;
	int status = call->status, cancel_state;

	if (completions == NULL) {
		free_entry(entry); /* The client's warnings wait for a result that is delivered. */
		return;
	}
	/* If the operation has written no message, use the default one for its status. */
	if (entry->result.error.status != status || entry->result.error.text[0] == '\0') {
		rlk_error_of_status(&entry->result.error, status);
	}
	cancel_state = rlk_guard_lock(&completions->guard);
	if (client->warnings != NULL) {
		add_lines(&completions->warnings, client->warnings);
		free(client->warnings);
		client->warnings = NULL;
	}
	entry->next = NULL;
	*completions->last = entry;
	completions->last = &entry->next;
	if (completions->first == entry) {
		unlock_and_wake(completions, cancel_state);
	} else {
		rlk_guard_unlock(&completions->guard, cancel_state);
	}
	drop(completions);
}

static void on_done(struct rlk_call *call)
{
	struct rlk_completion *entry = call->data;
	struct redlock_blocking *client = call->client; /* The call is freed with the entry. */

	if (entry->clean_up != NULL) {
		entry->clean_up(entry, call->status);
	}
	/* The program may close the client as soon as it has the result. */
	rlk_blocking_announce_drop(client);
	rlk_completion_done(entry, call);
	rlk_blocking_drop_announced(client);
}

int rlk_completion_start(struct rlk_completion *entry, struct redlock_completions *completions,
			 void *data, struct redlock_blocking *client, struct rlk_call *call,
			 void (*run)(struct rlk_call *))
{
	/* In a child, client->guard may stay locked forever. */
	int status = rlk_blocking_is_forked(client) ? REDLOCK_EFORKED
						    : rlk_completion_open(entry, completions, data);

	if (status == 0) {
		call->data = entry;
		rlk_blocking_keep(client);
		status = rlk_call_start(client, call, run, on_done);
		if (status == 0) {
			return 0;
		}
		rlk_blocking_drop(client);
	}
	if (entry->clean_up != NULL) {
		entry->clean_up(entry, status);
	}
	rlk_completion_drop(entry);
	return status;
}

/* ---- The public functions -------------------------------------------------------------------- */

static int init_mutexes(struct redlock_completions *completions)
{
	if (pthread_mutex_init(&completions->guard, NULL) != 0) {
		return -1;
	}
	if (pthread_mutex_init(&completions->writing, NULL) != 0) {
		pthread_mutex_destroy(&completions->guard);
		return -1;
	}
	return 0;
}

int redlock_completions_new(struct redlock_completions **out)
{
	struct redlock_completions *completions;

	if (out == NULL) {
		return REDLOCK_EINVAL;
	}
	rlk_reserve_standard_streams();
	completions = calloc(1, sizeof *completions);
	if (completions == NULL || open_fds(completions->fds) != 0) {
		free(completions);
		return REDLOCK_ENOMEM;
	}
	if (init_mutexes(completions) != 0) {
		close_fds(completions->fds);
		free(completions);
		return REDLOCK_ENOMEM;
	}
	completions->last = &completions->first;
	completions->users = 1;
	rlk_process_note(&completions->process);
	*out = completions;
	return 0;
}

int redlock_completions_fd(const struct redlock_completions *completions)
{
	return completions == NULL ? -1 : completions->fds[0];
}

static struct rlk_completion *take(struct redlock_completions *completions, const char **warnings)
{
	int cancel_state = rlk_guard_lock(&completions->guard);
	struct rlk_completion *entry = completions->first;

	if (entry != NULL) {
		completions->first = entry->next;
		*warnings = completions->warnings != NULL ? take_warnings(completions) : NULL;
	}
	if (entry != NULL && completions->first == NULL) {
		completions->last = &completions->first;
		set_unreadable(completions);
	}
	rlk_guard_unlock(&completions->guard, cancel_state);
	return entry;
}

_Static_assert(sizeof((struct rlk_completion *)0)->result ==
		       offsetof(struct redlock_completion, warnings),
	       "an entry has all of a result but the warnings");

bool redlock_completions_take_sized(struct redlock_completions *completions,
				    struct redlock_completion *completion, size_t size)
{
	struct rlk_completion *entry;
	const char *warnings = NULL;

	if (completions == NULL || completion == NULL || rlk_is_forked(&completions->process)) {
		return false;
	}
	entry = take(completions, &warnings);
	if (entry == NULL) {
		return false;
	}
	if (entry->on_end != NULL) {
		entry->on_end(entry, true);
		entry->on_end = NULL;
	}
	memset(completion, 0, size);
	memcpy(completion, &entry->result,
	       size < sizeof entry->result ? size : sizeof entry->result);
	if (size >= sizeof entry->result + sizeof warnings) {
		completion->warnings = warnings;
	}
	free_entry(entry);
	return true;
}

void redlock_completions_free(struct redlock_completions *completions)
{
	if (completions == NULL) {
		return;
	}
	if (rlk_is_forked(&completions->process)) {
		/* In a child, completions->guard may stay locked forever. */
		close_fds(completions->fds);
		return;
	}
	drop(completions);
}
