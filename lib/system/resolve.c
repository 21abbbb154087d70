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

#include "../redis/io.h"
#include "../redis/url.h"
#include "../text/idna.h"
#include "thread.h"

/* The system's resolver calls modules that are no concern of ours. */
#define STACK_SIZE ((size_t)1 << 20)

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

/* ---- Waking the loop ------------------------------------------------------------------------- */

/* libuv marks an async handle as busy during uv_async_send(), and a loop that finds the mark spins
 * until it is gone. In a forked child, no thread would ever remove it. This mutex makes fork()
 * wait for the call to return. It is global because fork handlers take no arguments. */
static pthread_mutex_t waking = PTHREAD_MUTEX_INITIALIZER;
static bool handlers_installed;

static void before_fork(void)
{
	pthread_mutex_lock(&waking);
}

static void in_parent(void)
{
	pthread_mutex_unlock(&waking);
}

static void in_child(void)
{
	handlers_installed = true; /* A child repeats a pthread_once() that the fork interrupted. */
	pthread_mutex_unlock(&waking);
}

static void install_fork_handlers(void)
{
	if (!handlers_installed) {
		(void)pthread_atfork(before_fork, in_parent, in_child);
	}
}

static void wake_loop(struct rlk_resolver *resolver)
{
	pthread_mutex_lock(&waking);
	uv_async_send(&resolver->wake);
	pthread_mutex_unlock(&waking);
}

/* ---- The resolver ---------------------------------------------------------------------------- */

static void leave(struct rlk_resolver *resolver)
{
	bool last;

	pthread_mutex_lock(&resolver->guard);
	last = --resolver->refs == 0;
	pthread_mutex_unlock(&resolver->guard);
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
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct rlk_resolver *resolver = calloc(1, sizeof *resolver);

	pthread_once(&once, install_fork_handlers);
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

bool rlk_resolver_forked(struct rlk_resolver *resolver)
{
	if (pthread_mutex_trylock(&resolver->guard) != 0) {
		uv_unref((uv_handle_t *)&resolver->wake);
		return false;
	}
	pthread_mutex_unlock(&resolver->guard);
	return true;
}

void rlk_resolver_close(struct rlk_resolver *resolver)
{
	pthread_mutex_lock(&resolver->guard);
	resolver->open = false;
	pthread_mutex_unlock(&resolver->guard);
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

	resolve(lookup->host, &lookup->found);
	pthread_mutex_lock(&resolver->guard);
	lookup->over = true;
	dropped = lookup->dropped;
	if (resolver->open && !dropped) {
		wake_loop(resolver);
	}
	pthread_mutex_unlock(&resolver->guard);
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
	if (!rlk_idna(host, lookup->host, sizeof lookup->host)) {
		free(lookup);
		return ENAMETOOLONG; /* It is UTF-8: see url.c. */
	}
	lookup->resolver = resolver;
	pthread_mutex_lock(&resolver->guard);
	resolver->refs++;
	pthread_mutex_unlock(&resolver->guard);
	failed = rlk_thread_start(&thread, STACK_SIZE, run, lookup);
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

	pthread_mutex_lock(&lookup->resolver->guard);
	over = lookup->over;
	pthread_mutex_unlock(&lookup->resolver->guard);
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
	pthread_mutex_lock(&resolver->guard);
	lookup->dropped = true;
	over = lookup->over;
	pthread_mutex_unlock(&resolver->guard);
	if (over) {
		free(lookup);
	}
}
