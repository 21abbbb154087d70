/* many.c - wait for many locks at once, without a thread for each.
 *
 *   cc many.c -o many $(pkg-config --cflags --libs redlock)
 *   ./many redis://a redis://b redis://c
 *
 * Each of these accounts is worked on as soon as its lock is free. The file that poll() watches
 * here can be watched by any event loop as well. */
#include <poll.h>
#include <redlock/completions.h>
#include <stdio.h>

#define ACCOUNTS 20
#define WAIT_MS 5000

struct account {
	char name[32];
	struct redlock_mutex *mutex;
};

/* Returns whether the acquire has begun, so that a completion will come. */
static int begin(struct redlock_blocking *client, struct account *account, int number,
		 struct redlock_completions *completions)
{
	snprintf(account->name, sizeof account->name, "account:%d", number);
	return redlock_mutex_new(&account->mutex, client, account->name, REDLOCK_TEXT, NULL) == 0 &&
	       redlock_mutex_start(account->mutex, REDLOCK_LOCK, WAIT_MS, completions, account) ==
		       0;
}

static int work(struct redlock_completions *completions, int accounts)
{
	struct pollfd file = {redlock_completions_fd(completions), POLLIN, 0};
	struct redlock_completion over;
	int done = 0;

	while (accounts > 0) {
		poll(&file, 1, -1); /* Or whatever your event loop does. */
		while (redlock_completions_take(completions, &over)) {
			struct account *account = over.data;
			printf("%s: %s\n", account->name, over.error.text);
			done += over.error.status == 0;
			redlock_mutex_free(account->mutex); /* Releases the lock. */
			accounts--;
		}
	}
	return done;
}

int main(int argc, char **argv)
{
	struct account accounts[ACCOUNTS];
	struct redlock_completions *completions;
	struct redlock_blocking *client;
	struct redlock_error error;
	int begun = 0, done;

	if (redlock_blocking_open(&client, (const char *const *)argv + 1, (size_t)argc - 1, NULL,
				  &error) != 0) {
		fprintf(stderr, "%s\n", error.text);
		return 64;
	}
	if (redlock_completions_new(&completions) != 0) {
		redlock_blocking_close(client);
		return 1;
	}
	while (begun < ACCOUNTS && begin(client, &accounts[begun], begun, completions)) {
		begun++;
	}
	done = work(completions, begun);
	redlock_completions_free(completions);
	redlock_blocking_close(client);
	return done == ACCOUNTS ? 0 : 1;
}
