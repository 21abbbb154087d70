/* resolve.c - getaddrinfo() on threads of its own.
 *
 * It can take as long as it likes, and cannot be interrupted. hiredis would stop the whole loop for
 * it. libuv's thread pool belongs to the program, runs two look-ups at a time, and is waited for
 * when the loop closes. So each look-up has a detached thread: one that hangs holds up its own
 * node, and nothing else. connect.c has one at a time for each node.
 *
 * The thread outlives the client if it must. What it touches is from libc's heap, since the
 * caller's allocator may be for one thread, or gone; and the library is never unloaded
 * (lib/meson.build), since the thread returns into it.
 *
 *   thread:  getaddrinfo() -> found -> guard: over, wake the loop if it is open, else free
 *   loop:    woken -> guard: over? -> use what was found -> drop */
#include "../redis/platform.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "../parse/url.h"
#include "../redis/io.h"
#include "fork_gate.h"
#include "thread.h"

struct rlk_resolver {
	pthread_mutex_t guard;
	uv_async_t wake;
	bool open;     /* The loop may be woken. */
	unsigned refs; /* The handle's, and one for each thread. */
	struct rlk_ios *ios;
	void (*answered)(void *data);
	void *data;
};

struct rlk_lookup {
	struct rlk_resolver *resolver;
	bool over, dropped; /* With the guard. The side that sets the second one frees it. */
	char host[RLK_HOST_MAX];
	struct rlk_found found; /* The thread's, until it is over. */
};

bool rlk_is_address(const char *host)
{
	struct addrinfo hints = {.ai_flags = AI_NUMERICHOST}, *list = NULL;

	if (getaddrinfo(host, NULL, &hints, &list) != 0) {
		return false;
	}
	freeaddrinfo(list);
	return true;
}

/* ---- The resolver ---------------------------------------------------------------------------- */

/* A forked child closes its copy of the resolver, so it must not inherit a locked guard. The gate
 * also covers uv_async_send(), which marks the handle as busy: a loop that finds that mark spins
 * until it is gone. */
static void lock_resolver(struct rlk_resolver *resolver)
{
	rlk_fork_gate_enter(RLK_GATE_BRIEF);
	pthread_mutex_lock(&resolver->guard);
}

static void unlock_resolver(struct rlk_resolver *resolver)
{
	pthread_mutex_unlock(&resolver->guard);
	rlk_fork_gate_leave(RLK_GATE_BRIEF);
}

static void leave(struct rlk_resolver *resolver)
{
	bool last;

	lock_resolver(resolver);
	last = --resolver->refs == 0;
	unlock_resolver(resolver);
	if (last) {
		pthread_mutex_destroy(&resolver->guard);
		free(resolver);
	}
}

static void on_wake(uv_async_t *wake)
{
	struct rlk_resolver *resolver = wake->data;

	if (resolver->open) {
		resolver->answered(resolver->data);
	}
}

struct rlk_resolver *rlk_resolver_open(struct rlk_ios *ios, void (*answered)(void *data),
				       void *data)
{
	struct rlk_resolver *resolver = calloc(1, sizeof *resolver);

	if (resolver == NULL || pthread_mutex_init(&resolver->guard, NULL) != 0) {
		free(resolver);
		return NULL;
	}
	if (uv_async_init(ios->loop, &resolver->wake, on_wake) != 0) {
		pthread_mutex_destroy(&resolver->guard);
		free(resolver);
		return NULL;
	}
	uv_unref((uv_handle_t *)&resolver->wake); /* The client keeps the loop alive. */
	resolver->wake.data = resolver;
	resolver->open = true;
	resolver->refs = 1;
	resolver->ios = ios;
	resolver->answered = answered;
	resolver->data = data;
	ios->open++;
	return resolver;
}

static void on_closed(uv_handle_t *handle)
{
	struct rlk_resolver *resolver = handle->data;
	struct rlk_ios *ios = resolver->ios;

	leave(resolver);
	ios->open--;
	ios->closed(ios);
}

void rlk_resolver_close(struct rlk_resolver *resolver)
{
	lock_resolver(resolver);
	resolver->open = false;
	unlock_resolver(resolver);
	uv_close((uv_handle_t *)&resolver->wake, on_closed);
}

/* ---- A look-up, on its thread ---------------------------------------------------------------- */

static void list_addresses(struct rlk_found *found, const struct addrinfo *list)
{
	for (; list != NULL && found->count < RLK_ADDRESSES_MAX; list = list->ai_next) {
		if (getnameinfo(list->ai_addr, list->ai_addrlen, found->addresses[found->count],
				RLK_ADDRESS_MAX, NULL, 0, NI_NUMERICHOST) == 0) {
			found->count++;
		}
	}
}

static bool is_no_name(int error)
{
#ifdef EAI_NODATA
	if (error == EAI_NODATA) {
		return true;
	}
#endif
	return error == EAI_NONAME;
}

static void resolve(const char *host, struct rlk_found *found)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *list = NULL;
	int error = getaddrinfo(host, NULL, &hints, &list), system_error = errno;
	const char *why = "it has no address";

	if (error == 0) {
		list_addresses(found, list);
		freeaddrinfo(list);
	} else {
		why = error == EAI_SYSTEM ? strerror(system_error) : gai_strerror(error);
	}
	if (found->count == 0) {
		snprintf(found->why, sizeof found->why, "%s", why);
		found->no_name = is_no_name(error);
	}
}

static void *run(void *data)
{
	struct rlk_lookup *lookup = data;
	struct rlk_resolver *resolver = lookup->resolver;
	bool dropped;

	rlk_fork_gate_enter(RLK_GATE_LOOKUP);
	resolve(lookup->host, &lookup->found);
	rlk_fork_gate_leave(RLK_GATE_LOOKUP);
	lock_resolver(resolver);
	lookup->over = true;
	dropped = lookup->dropped;
	if (resolver->open && !dropped) {
		uv_async_send(&resolver->wake);
	}
	unlock_resolver(resolver);
	if (dropped) {
		free(lookup);
	}
	leave(resolver);
	return NULL;
}

/* ---- A look-up, on the loop ------------------------------------------------------------------ */

int rlk_lookup_start(struct rlk_lookup **out, struct rlk_resolver *resolver, const char *host)
{
	struct rlk_lookup *lookup = calloc(1, sizeof *lookup);
	pthread_t thread;
	int failed;

	if (lookup == NULL) {
		return ENOMEM;
	}
	snprintf(lookup->host, sizeof lookup->host, "%s", host);
	lookup->resolver = resolver;
	lock_resolver(resolver);
	resolver->refs++;
	unlock_resolver(resolver);
	failed = rlk_thread_start(&thread, run, lookup);
	if (failed != 0) {
		free(lookup);
		leave(resolver);
		return failed;
	}
	pthread_detach(thread);
	*out = lookup;
	return 0;
}

const struct rlk_found *rlk_lookup_found(const struct rlk_lookup *lookup)
{
	bool over;

	lock_resolver(lookup->resolver);
	over = lookup->over;
	unlock_resolver(lookup->resolver);
	return over ? &lookup->found : NULL;
}

void rlk_lookup_drop(struct rlk_lookup *lookup)
{
	struct rlk_resolver *resolver;
	bool over;

	if (lookup == NULL) {
		return;
	}
	resolver = lookup->resolver;
	lock_resolver(resolver);
	lookup->dropped = true;
	over = lookup->over;
	unlock_resolver(resolver);
	if (over) {
		free(lookup);
	}
}
