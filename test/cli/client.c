/* client.c - a program that acquires one lock again and again, for tests of its numbers.
 *
 * usage: client NAME TTL_MS NODE_TIMEOUT_MS URL...
 *
 * For each line on standard input it does one thing, and answers with a line: "lock MS" (and waits
 * that long for the lock), "unlock", "look" (at the nodes). "stats" answers with all numbers, and
 * an empty line. "groups" is like "look", but first prints the witnesses of each group. */
#include <redlock/blocking.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static char text[1 << 20];

static void print_groups(const struct redlock_inspection *inspection)
{
	for (size_t node = 0; node < inspection->node_count; node++) {
		const struct redlock_group_status *group = inspection->groups[node];

		for (size_t i = 0; group != NULL && i < group->witness_count; i++) {
			printf("%s %s: %s names %s%s%s\n", group->kind, group->master,
			       group->witnesses[i].address, group->witnesses[i].master,
			       group->witnesses[i].error, group->down_ids);
		}
	}
}

static int do_it(struct redlock_blocking *client, struct redlock_mutex *mutex, const char *line)
{
	struct redlock_inspection *inspection;
	int status;

	if (strncmp(line, "lock ", 5) == 0) {
		return redlock_mutex_lock(mutex, strtoull(line + 5, NULL, 10), NULL);
	}
	if (strcmp(line, "unlock\n") == 0) {
		return redlock_mutex_unlock(mutex, NULL);
	}
	status = redlock_blocking_inspect(client, NULL, 0, &inspection);
	if (status == 0) {
		if (strcmp(line, "groups\n") == 0) {
			print_groups(inspection);
		}
		free(inspection);
	}
	return status;
}

int main(int argc, char **argv)
{
	struct redlock_blocking *client;
	struct redlock_mutex *mutex;
	struct redlock_options options;
	char line[64];
	size_t len;

	redlock_options_init(&options);
	options.ttl_ms = (uint32_t)atoi(argv[2]);
	options.node_timeout_ms = (uint32_t)atoi(argv[3]);
	if (redlock_blocking_open(&client, (const char *const *)argv + 4, (size_t)argc - 4,
				  &options, NULL) != 0 ||
	    redlock_mutex_new(&mutex, client, argv[1], strlen(argv[1]), NULL) != 0) {
		return EXIT_FAILURE;
	}
	while (fgets(line, sizeof line, stdin) != NULL) {
		if (strcmp(line, "stats\n") == 0) {
			redlock_blocking_stats_text(client, argv[1], text, sizeof text, &len);
			puts(text);
		} else {
			puts(redlock_status_name(do_it(client, mutex, line)));
		}
		fflush(stdout);
	}
	redlock_mutex_free(mutex);
	return redlock_blocking_close(client);
}
