/* oversell.c - several workers sell a limited stock, with or without the lock.
 *
 *   cc oversell.c -o oversell $(pkg-config --cflags --libs redlock hiredis)
 *   ./oversell shop:6379 fill 1000
 *   ./oversell shop:6379 sell redis://a redis://b redis://c
 *
 * You can start any number of sellers, on any number of machines. If you name no lock servers, a
 * seller works without the lock, and two sellers that read the same stock level sell the same item.
 * demo.sh shows both cases. */
#include <hiredis.h>
#include <redlock/blocking.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define WAIT_MS 30000
#define TTL_MS 5000

/* Sends a command to the shop's server, and returns the reply as a number, or -1 on error. */
static long ask(redisContext *shop, const char *command, long number)
{
	redisReply *reply = redisCommand(shop, command, number);
	long answer = -1;

	if (reply && reply->type == REDIS_REPLY_INTEGER) {
		answer = (long)reply->integer;
	} else if (reply && reply->type == REDIS_REPLY_STRING) {
		answer = strtol(reply->str, NULL, 10);
	} else if (reply && reply->type == REDIS_REPLY_STATUS) {
		answer = 0;
	}
	freeReplyObject(reply);
	return answer;
}

static void think(void)
{
	const char *least_ms = getenv("THINK_MS");

	usleep((useconds_t)((least_ms ? atoi(least_ms) : 1) * 1000 + rand() % 3000));
}

/* Returns the stock level before the sale, 0 if there was nothing to sell, or -1 on error. */
static long sell_one(redisContext *shop, struct redlock_mutex *mutex)
{
	long left = ask(shop, "GET stock", 0);

	if (left <= 0) {
		return left;
	}
	think();
	/* The process may have been paused until after its lease expired, so check the lease
	 * immediately before the write. */
	if (mutex && !redlock_mutex_held(mutex)) {
		puts("the lease has expired, so the item was not sold");
		return left;
	}
	if (ask(shop, "SET stock %ld", left - 1) != 0 || ask(shop, "SADD items %ld", left) < 0 ||
	    ask(shop, "INCR sales", 0) < 0) {
		fputs("oversell: cannot record the sale\n", stderr);
		return -1;
	}
	if (mutex && !redlock_mutex_held(mutex)) {
		fputs("oversell: the lease expired during the sale\n", stderr);
		return -1;
	}
	return left;
}

static int sell(redisContext *shop, struct redlock_mutex *mutex)
{
	struct redlock_error error;
	long left = 1;

	while (left > 0) {
		if (mutex && redlock_mutex_lock(mutex, WAIT_MS, &error) != 0) {
			fprintf(stderr, "oversell: %s\n", error.text);
			return 69;
		}
		left = sell_one(shop, mutex);
		/* If too few servers answer, the client keeps retrying the release by itself. */
		if (mutex && redlock_mutex_unlock(mutex, &error) == REDLOCK_ELOST) {
			fprintf(stderr, "oversell: %s\n", error.text);
			return 69;
		}
		think(); /* Wait a moment for the next customer. */
	}
	return left == 0 ? EXIT_SUCCESS : 69;
}

static int sell_under_lock(redisContext *shop, char **nodes, int count)
{
	struct redlock_blocking *client = NULL;
	struct redlock_mutex *mutex = NULL;
	struct redlock_lock_options options;
	struct redlock_error error;
	int code;

	redlock_lock_options_init(&options);
	options.ttl_ms = TTL_MS;
	options.error = &error;
	if (redlock_blocking_open(&client, (const char *const *)nodes, (size_t)count, NULL,
				  &error) != 0 ||
	    redlock_mutex_new(&mutex, client, "shop", REDLOCK_TEXT, &options) != 0) {
		fprintf(stderr, "oversell: %s\n", error.text);
		return 64;
	}
	code = sell(shop, mutex);
	redlock_mutex_free(mutex);
	redlock_blocking_close(client);
	return code;
}

int main(int argc, char **argv)
{
	redisContext *shop;
	char host[256];
	int port;

	if (argc < 3 || sscanf(argv[1], "%255[^:]:%d", host, &port) != 2) {
		fputs("usage: oversell HOST:PORT fill N | count | sell [LOCK-NODE...]\n", stderr);
		return 64;
	}
	shop = redisConnect(host, port);
	if (!shop || shop->err) {
		fprintf(stderr, "oversell: cannot connect to the shop\n");
		return 69;
	}
	srand((unsigned)getpid());
	if (strcmp(argv[2], "fill") == 0 && argc == 4) {
		ask(shop, "DEL sales items", 0);
		return ask(shop, "SET stock %ld", atol(argv[3])) == 0 ? EXIT_SUCCESS : 69;
	}
	if (strcmp(argv[2], "count") == 0) {
		printf("%ld sales, %ld items sold, %ld left\n", ask(shop, "INCRBY sales %ld", 0),
		       ask(shop, "SCARD items", 0), ask(shop, "GET stock", 0));
		return EXIT_SUCCESS;
	}
	return argc > 3 ? sell_under_lock(shop, argv + 3, argc - 3) : sell(shop, NULL);
}
