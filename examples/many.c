/* many.c - waits for many locks at the same time, without a thread for each.
 *
 *   cc many.c -o many $(pkg-config --cflags --libs redlock)
 *   ./many redis://a redis://b redis://c
 *
 * The program processes each account as soon as it acquires the account's lock. It watches the
 * completion queue with poll(), but any event loop can watch the same file descriptor. */
#include <poll.h>
#include <redlock/completions.h>
#include <stdio.h>

#define ACCOUNTS 20
#define WAIT_MS 5000

struct account {
	char name[32];
	struct redlock_mutex *mutex;
	bool releasing;
};

/* Returns true if the acquire was started, in which case a completion will follow. */
static int begin(struct redlock_blocking *client, struct account *account, int number,
		 struct redlock_completions *completions)
{
	account->releasing = false;
	snprintf(account->name, sizeof account->name, "account:%d", number);
	return !redlock_mutex_new(&account->mutex, client, account->name, REDLOCK_TEXT, NULL) &&
	       !redlock_mutex_start(account->mutex, REDLOCK_LOCK, WAIT_MS, completions, account);
}

/* Returns true if the work was done and the release was started, which also has a completion. */
static bool process(struct account *account, const struct redlock_error *result,
		    struct redlock_completions *completions)
{
	if (result->status != 0) {
		printf("%s: %s\n", account->name, result->text);
		return false;
	}
	if (!redlock_mutex_held(account->mutex)) {
		fprintf(stderr, "%s: the lock was lost\n", account->name);
		return false;
	}
	printf("%s: %s\n", account->name, "ok"); /* Your work goes here. */
	account->releasing = true;
	return redlock_mutex_start(account->mutex, REDLOCK_UNLOCK, 0, completions, account) == 0;
}

/* Even if too few servers confirm the release, the work ran under the lock. */
static bool was_held_to_the_end(const struct redlock_error *release)
{
	if (release->status != 0) {
		fprintf(stderr, "%s\n", release->text);
	}
	return release->status == 0 || release->status == REDLOCK_ENOQUORUM;
}

static int work(struct redlock_completions *completions, int accounts)
{
	struct pollfd queue = {redlock_completions_fd(completions), POLLIN, 0};
	struct redlock_completion result;
	int done = 0;

	while (accounts > 0) {
		poll(&queue, 1, -1); /* Replace this with your event loop. */
		while (redlock_completions_take(completions, &result)) {
			struct account *account = result.data;
			if (account->releasing) {
				done += was_held_to_the_end(&result.error);
			} else if (process(account, &result.error, completions)) {
				continue;
			}
			redlock_mutex_free(account->mutex);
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
