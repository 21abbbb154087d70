/* resolve.c - DNS lookups, which the host performs. */
#include "../redis/platform.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../parse/url.h"
#include "../redis/io.h"
#include "host.h"

struct rlk_resolver {
	uv_handle_t handle; /* Must be the first member. */
	struct rlk_ios *ios;
	void (*answered)(void *data);
	void *data;
};

struct rlk_lookup {
	struct rlk_resolver *resolver;
	bool finished, dropped; /* The lookup is freed when both have happened. */
	struct rlk_found found;
};

bool rlk_is_address(const char *host)
{
	struct in_addr address;

	return strchr(host, ':') != NULL || inet_pton(AF_INET, host, &address) == 1;
}

static void on_closed(uv_handle_t *handle)
{
	struct rlk_resolver *resolver = (struct rlk_resolver *)handle;
	struct rlk_ios *ios = resolver->ios;

	free(resolver);
	ios->open--;
	ios->closed(ios);
}

struct rlk_resolver *rlk_resolver_open(struct rlk_ios *ios, void (*answered)(void *data),
				       void *data)
{
	struct rlk_resolver *resolver = calloc(1, sizeof *resolver);

	if (resolver != NULL) {
		resolver->handle.loop = ios->loop;
		resolver->ios = ios;
		resolver->answered = answered;
		resolver->data = data;
		ios->open++;
	}
	return resolver;
}

void rlk_resolver_close(struct rlk_resolver *resolver)
{
	uv_close(&resolver->handle, on_closed);
}

int rlk_lookup_start(struct rlk_lookup **out, struct rlk_resolver *resolver, const char *host)
{
	struct rlk_lookup *lookup = calloc(1, sizeof *lookup);

	if (lookup == NULL) {
		return ENOMEM;
	}
	lookup->resolver = resolver;
	host_resolve(host, (int)(intptr_t)lookup);
	*out = lookup;
	return 0;
}

/* The host calls found() for each address, and then resolved(), with @why if there was none. */
EXPORT(found) void rlk_found(struct rlk_lookup *lookup, const char *address)
{
	struct rlk_found *found = &lookup->found;

	if (found->count < RLK_ADDRESSES_MAX && strlen(address) < RLK_ADDRESS_MAX) {
		strcpy(found->addresses[found->count++], address);
	}
}

EXPORT(resolved) void rlk_resolved(struct rlk_lookup *lookup, const char *why, int no_name)
{
	struct rlk_resolver *resolver = lookup->resolver;

	if (lookup->dropped) {
		free(lookup);
		return;
	}
	if (lookup->found.count == 0) {
		snprintf(lookup->found.why, sizeof lookup->found.why, "%s", why);
		lookup->found.no_name = no_name != 0;
	}
	lookup->finished = true;
	resolver->answered(resolver->data);
}

const struct rlk_found *rlk_lookup_found(const struct rlk_lookup *lookup)
{
	return lookup->finished ? &lookup->found : NULL;
}

void rlk_lookup_drop(struct rlk_lookup *lookup)
{
	if (lookup != NULL && lookup->finished) {
		free(lookup);
	} else if (lookup != NULL) {
		lookup->dropped = true;
	}
}
