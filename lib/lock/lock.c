/* lock.c - make a lock: check what the program asks for, and hand it to the core. */
#include <string.h>

#include "../client/client.h"
#include "../core/told_ttl.h"
#include "../redis/wire.h"
#include "../text/secret.h"

_Static_assert(REDLOCK_RESOURCES_MAX == RLK_PARTS_MAX, "a name has room for them");

static uint32_t ttl_of(const struct redlock_client *client,
		       const struct redlock_lock_options *options)
{
	uint32_t told_ms = options->ttl_in_token && options->token != NULL
				   ? rlk_told_ttl_read(options->token, options->token_len)
				   : 0;

	if (told_ms != 0 && told_ms <= client->options.max_ttl_ms) {
		return told_ms;
	}
	return options->ttl_ms != 0 ? options->ttl_ms : client->options.ttl_ms;
}

static struct rlk_lock_config config_of(const struct redlock_client *client,
					const struct redlock_lock_options *options)
{
	uint32_t ttl_ms = ttl_of(client, options);
	struct rlk_lock_config config = {
		.ttl_ms = ttl_ms,
		.at_risk_ms = options->at_risk_ms != 0 ? options->at_risk_ms : ttl_ms / 3,
		.max_hold_ms = options->max_hold_ms,
		.auto_renew = options->auto_renew,
		.fence = options->fence,
		.ttl_in_token = options->ttl_in_token,
		.shared = options->shared,
		.token = options->token,
		.token_len = options->token != NULL ? (uint8_t)options->token_len : 0,
	};

	return config;
}

static bool ends_with(const struct rlk_part *key, const char *end)
{
	size_t len = strlen(end);

	return key->len >= len && memcmp(key->bytes + key->len - len, end, len) == 0;
}

/* Refuse a name whose key could be a helper key of another lock: scripts overwrite or delete those
 * without a look at them. */
static int check_keys(const struct rlk_name *name, struct redlock_error *error)
{
	static const char *const reserved[] = {RLK_FENCE_SUFFIX, RLK_LINE_ON_SUFFIX,
					       RLK_READERS_SUFFIX};
	struct rlk_part key = {0};
	size_t i;

	while (rlk_part_next(name, &key)) {
		for (i = 0; i < sizeof reserved / sizeof *reserved; i++) {
			if (ends_with(&key, reserved[i])) {
				return rlk_error(error, REDLOCK_EINVAL,
						 "resource: its key may not end in \"%s\", as "
						 "helper keys of other locks do",
						 reserved[i]);
			}
		}
	}
	return 0;
}

static int check_resources(const struct redlock_resource *resources, size_t count,
			   struct redlock_error *error)
{
	size_t i;

	for (i = 0; i < count; i++) {
		if (resources[i].bytes == NULL || resources[i].len == 0 ||
		    resources[i].len > RLK_RESOURCE_MAX) {
			return rlk_error(error, REDLOCK_EINVAL,
					 "resource: expected 1 to %d bytes, got %zu",
					 RLK_RESOURCE_MAX,
					 resources[i].bytes != NULL ? resources[i].len : 0);
		}
	}
	return 0;
}

/* The option that node_may_change does not support, or NULL. With a program's own token, an old
 * copy of the node could have an earlier lease under that token, and vote. The scripts for readers
 * and for several resources do not check that the server is still the same. */
static const char *find_unsupported(const struct redlock_client *client, size_t count,
				    const struct redlock_lock_options *options)
{
	if (!client->options.node_may_change) {
		return NULL;
	}
	return count > 1		? "several resources"
	       : options->token != NULL ? "token"
	       : options->shared	? "shared"
					: NULL;
}

static int check(const struct redlock_client *client, const struct redlock_resource *resources,
		 size_t count, const struct redlock_lock_options *options)
{
	uint32_t ttl_ms = ttl_of(client, options);
	const char *unsupported = find_unsupported(client, count, options);
	int status = check_resources(resources, count, options->error);

	if (status == 0 && unsupported != NULL) {
		return rlk_error(options->error, REDLOCK_EUNSUPPORTED,
				 "%s: not supported by a client with node_may_change", unsupported);
	}
	if (status == 0) {
		status = rlk_lock_ttl_check(&client->options, ttl_ms, options->error);
	}
	if (status == 0 && rlk_client_end(client) != 0) {
		return rlk_error_of_status(options->error, rlk_client_end(client));
	}
	return status;
}

/* Free a lock that is half made; both pointers may be NULL. */
static void discard(struct redlock_client *client, struct redlock_lock *lock, struct rlk_name *name)
{
	if (lock != NULL) {
		rlk_lock_free_extras(lock);
	}
	rlk_free(client, lock);
	rlk_free(client, name);
}

void rlk_lock_unmake(struct redlock_lock *lock)
{
	struct redlock_client *client = lock->client;

	rlk_wipe(lock->core.votes + client->cluster.room, lock->core.config.token_len);
	discard(client, lock, lock->core.name);
}

/* Join the names with ", ". Returns the length, and writes the text if @out is not NULL. */
static size_t write_names(char *out, const struct redlock_resource *resources, size_t count)
{
	size_t i, n = 0, between = 0;

	for (i = 0; i < count; i++) {
		if (out != NULL) {
			memcpy(out + n, ", ", between);
			memcpy(out + n + between, resources[i].bytes, resources[i].len);
		}
		n += between + resources[i].len;
		between = 2;
	}
	return n;
}

/* Allocate the lock, with its name behind it. */
static struct redlock_lock *new_lock(struct redlock_client *client, size_t token_len,
				     const struct redlock_resource *resources, size_t count)
{
	size_t len = write_names(NULL, resources, count);
	size_t size = offsetof(struct redlock_lock, core) +
		      rlk_lock_size(client->cluster.room, token_len);
	struct redlock_lock *lock = rlk_calloc(client, size + len + 1);

	if (lock != NULL) {
		lock->client = client;
		lock->resource = (char *)lock + size;
		lock->resource_len = write_names((char *)lock + size, resources, count);
	}
	return lock;
}

/* For unless_held. Returns 0 or REDLOCK_ENOMEM. */
static int open_taken(struct redlock_lock *lock, const struct redlock_resource *first)
{
	lock->taken = rlk_calloc(lock->client, sizeof *lock->taken);
	if (lock->taken == NULL) {
		return REDLOCK_ENOMEM;
	}
	rlk_taken_init(lock->taken, &lock->core, rlk_key(lock->client, first->bytes, first->len));
	return lock->taken->key != NULL ? 0 : REDLOCK_ENOMEM;
}

/* @resources: sorted, without duplicates. @first: the one that the program named first. */
static int lock_new(struct redlock_lock **out, struct redlock_client *client,
		    const struct redlock_resource *resources, size_t count,
		    const struct redlock_resource *first,
		    const struct redlock_lock_options *options)
{
	struct rlk_lock_config config;
	struct redlock_lock *lock;
	struct rlk_name *name;
	int status;

	if (out == NULL || client == NULL) {
		return rlk_error(options->error, REDLOCK_EINVAL, "%s",
				 out == NULL ? "lock: NULL" : "client: NULL, is it closed?");
	}
	status = check(client, resources, count, options);
	if (status != 0) {
		return status;
	}
	config = config_of(client, options);
	lock = new_lock(client, config.token_len, resources, count);
	name = rlk_keys(client, resources, count);
	status = lock == NULL || name == NULL ? REDLOCK_ENOMEM : check_keys(name, options->error);
	if (status == 0) {
		status = rlk_wait_open(lock, options);
	}
	if (status == 0 && options->unless_held) {
		status = open_taken(lock, first);
	}
	if (status != 0) {
		discard(client, lock, name);
		return status == REDLOCK_ENOMEM ? rlk_error_of_status(options->error, status)
						: status;
	}
	rlk_front_open(lock, options);
	lock->quorum_wait_ms = options->quorum_wait_ms;
	rlk_lock_init(&lock->core, &client->cluster, name, &config, &rlk_front);
	*out = lock;
	return 0;
}

/* Fencing tokens and readers work with one resource only. */
static const char *find_bad(size_t count, const struct redlock_lock_options *options)
{
	if (count > 1 && options->fence) {
		return "fence: only with one resource, since each has a fencing token of its own";
	}
	if (count > 1 && options->shared) {
		return "shared: only with one resource";
	}
	return NULL;
}

static int compare(const struct redlock_resource *a, const struct redlock_resource *b)
{
	size_t len = a->len < b->len ? a->len : b->len;
	int order = memcmp(a->bytes, b->bytes, len);

	return order != 0 ? order : (a->len > b->len) - (a->len < b->len);
}

/* In the order of their names, so that all clients make the same key of the same resources. Returns
 * what is wrong with a resource, or NULL. */
static const char *sort(struct redlock_resource *sorted, const struct redlock_resource *given,
			size_t count)
{
	size_t i, at;

	for (i = 0; i < count; i++) {
		struct redlock_resource one = given[i];

		if (one.bytes == NULL) {
			return "resource: NULL";
		}
		one.len = rlk_name_len(one.bytes, one.len);
		for (at = i; at > 0 && compare(&one, &sorted[at - 1]) < 0; at--) {
			sorted[at] = sorted[at - 1];
		}
		if (at > 0 && compare(&one, &sorted[at - 1]) == 0) {
			return "resources: one of them is there twice";
		}
		sorted[at] = one;
	}
	return NULL;
}

int rlk_lock_make(struct redlock_lock **lock, struct redlock_client *client,
		  const struct redlock_resource *resources, size_t count,
		  const struct redlock_lock_options *given)
{
	struct redlock_resource sorted[REDLOCK_RESOURCES_MAX];
	struct redlock_lock_options options;
	const char *bad;
	int status = rlk_lock_options_import(&options, given);

	if (status != 0) {
		return status;
	}
	if (options.per_thread) {
		return rlk_error(options.error, REDLOCK_EINVAL,
				 "per_thread: only for redlock_mutex_new(), since the locks of a "
				 "loop belong to its thread");
	}
	if (resources == NULL || count == 0 || count > REDLOCK_RESOURCES_MAX) {
		return rlk_error(options.error, REDLOCK_EINVAL, "resources: expected 1 to %d",
				 REDLOCK_RESOURCES_MAX);
	}
	bad = find_bad(count, &options);
	if (bad == NULL) {
		bad = sort(sorted, resources, count);
	}
	if (bad != NULL) {
		return rlk_error(options.error, REDLOCK_EINVAL, "%s", bad);
	}
	return lock_new(lock, client, sorted, count, &resources[0], &options);
}

int redlock_lock_new_all(struct redlock_lock **lock, struct redlock_client *client,
			 const struct redlock_resource *resources, size_t count,
			 const struct redlock_lock_options *options)
{
	struct redlock_lock_options known;
	int status;

	if (client != NULL && rlk_is_elsewhere(client)) {
		status = rlk_lock_options_import(&known, options);
		return status != 0 ? status : rlk_error_of_status(known.error, REDLOCK_ETHREAD);
	}
	status = rlk_lock_make(lock, client, resources, count, options);
	if (status == 0) {
		rlk_front_enter(*lock);
	}
	return status;
}

int redlock_lock_new(struct redlock_lock **out, struct redlock_client *client, const void *resource,
		     size_t resource_len, const struct redlock_lock_options *options)
{
	const struct redlock_resource one = {resource, resource_len};

	return redlock_lock_new_all(out, client, &one, 1, options);
}
