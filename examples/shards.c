/* shards.c - spreads locks over the shards of a Redis Cluster.
 *
 *   cc shards.c -o shards $(pkg-config --cflags --libs redlock)
 *   ./shards redis+cluster://a,b,c account:1 account:2 account:3
 *
 * A client keeps all of its locks in one slot. This program therefore opens one client for each of
 * several hash tags, and chooses the client by a hash of the lock's name.
 *
 * All programs must use the same tags, in the same order, and the same hash. Never change any of
 * these while locks are held: a name would move to another key, and get a second holder. */
#include <redlock/blocking.h>
#include <stdint.h>
#include <stdio.h>

#define CLIENTS 6
#define WAIT_MS 70000 /* Longer than the startup delay. */

/* One tag in each sixth of the slots, which is even for 2, 3 or 6 shards with equal ranges. */
static const char *const key_formats[CLIENTS] = {
	"{locks2}%s", "{locks6}%s", "{locks3}%s", "{locks0}%s", "{locks8}%s", "{locks1}%s",
};

/* 32-bit FNV-1a. A language's built-in hash will not do, as it may differ between processes. */
static uint32_t hash(const char *name)
{
	uint32_t value = 2166136261U;

	for (; *name != '\0'; name++) {
		value = (value ^ (unsigned char)*name) * 16777619U;
	}
	return value;
}

static void on_warning(struct redlock_client *client, const struct redlock_warning *warning,
		       void *data)
{
	(void)client;
	(void)data;
	fprintf(stderr, "warning: %s\n", warning->text);
}

static int open_client(struct redlock_blocking **client, const char *url, const char *key_format,
		       struct redlock_error *error)
{
	struct redlock_options options;

	redlock_options_init(&options);
	options.key_format = key_format;
	options.on_warning = on_warning;
	return redlock_blocking_open(client, &url, 1, &options, error);
}

static int work(struct redlock_blocking *client, const char *name, struct redlock_error *error)
{
	struct redlock_lock_options options;
	struct redlock_mutex *mutex = NULL;
	int status;

	redlock_lock_options_init(&options);
	options.error = error;
	status = redlock_mutex_new(&mutex, client, name, REDLOCK_TEXT, &options);
	if (status == 0) {
		status = redlock_mutex_lock(mutex, WAIT_MS, error);
	}
	if (status == 0) {
		printf("working on %s\n", name);
		status = redlock_mutex_unlock(mutex, error);
	}
	redlock_mutex_free(mutex);
	return status;
}

int main(int argc, char **argv)
{
	struct redlock_blocking *clients[CLIENTS] = {NULL};
	struct redlock_error error;
	int i, status = 0;

	if (argc < 3) {
		fprintf(stderr, "usage: shards CLUSTER-URL NAME...\n");
		return 64;
	}
	for (i = 0; i < CLIENTS && status == 0; i++) {
		status = open_client(&clients[i], argv[1], key_formats[i], &error);
	}
	for (i = 2; i < argc && status == 0; i++) {
		status = work(clients[hash(argv[i]) % CLIENTS], argv[i], &error);
	}
	if (status != 0) {
		fprintf(stderr, "%s\n", error.text);
	}
	for (i = 0; i < CLIENTS; i++) {
		redlock_blocking_close(clients[i]);
	}
	return status == 0 ? 0 : 1;
}
