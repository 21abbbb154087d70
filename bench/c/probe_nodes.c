#include "probe_nodes.h"

#include <redlock/blocking.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "baseline.h"
#include "library_session.h"

/* Part of this text comes from servers, so anything but printable ASCII is replaced. */
static void print_string(const char *name, const char *text)
{
	printf("\"%s\": \"", name);
	for (; *text != '\0'; text++) {
		if (*text == '"' || *text == '\\') {
			putchar('\\');
		}
		putchar(*text >= ' ' && *text <= '~' ? *text : '?');
	}
	printf("\", ");
}

static void print_nodes(const struct plan *plan, const struct redlock_inspection *inspection,
			const char *warning)
{
	size_t i;

	printf("{\"errors\": 0, ");
	print_string("warning", strcmp(warning, redlock_strerror(REDLOCK_OK)) != 0 ? warning : "");
	printf("\"plain\": %s, \"nodes\": [", baseline_is_plain(plan) ? "true" : "false");
	for (i = 0; i < inspection->node_count; i++) {
		const struct redlock_node_status *node = &inspection->nodes[i];
		bool available = inspection->can_vote[i] && node->state == REDLOCK_NODE_UP;

		printf("%s{", i > 0 ? ", " : "");
		print_string("address", node->address);
		print_string("product", node->product);
		print_string("version", node->version);
		print_string("error", available ? "" : node->error);
		printf("\"rtt_us\": %u, \"durable\": %s, \"available\": %s}",
		       (unsigned)node->rtt_us, node->durable ? "true" : "false",
		       available ? "true" : "false");
	}
	printf("]}\n");
}

static int lock_once(struct redlock_blocking *client, struct redlock_error *error)
{
	struct redlock_lock_options options;
	struct redlock_mutex *mutex = NULL;
	char name[RESOURCE_NAME_MAX];
	int status;

	snprintf(name, sizeof(name), RESOURCE_NAME_FORMAT, 'p', (unsigned)getpid());
	redlock_lock_options_init(&options);
	options.error = error;
	status = redlock_mutex_new(&mutex, client, name, REDLOCK_TEXT, &options);
	if (status == REDLOCK_OK) {
		status = redlock_mutex_lock(mutex, 0, error);
	}
	if (status == REDLOCK_OK) {
		status = redlock_mutex_unlock(mutex, error);
	}
	redlock_mutex_free(mutex);
	return status;
}

int probe_nodes(const struct plan *plan)
{
	struct redlock_inspection *inspection = NULL;
	struct redlock_blocking *client = NULL;
	struct redlock_error error = {0};
	struct redlock_error opened = {0};
	struct redlock_options options;
	int status;

	session_options(&options, plan);
	status = redlock_blocking_open(&client, plan->urls, plan->node_count, &options, &opened);
	if (status != REDLOCK_OK) {
		error = opened;
	}
	/* The inspection comes first because it waits for every node to connect. */
	if (status == REDLOCK_OK) {
		status = redlock_blocking_inspect(client, NULL, 0, &inspection);
	}
	if (status == REDLOCK_OK) {
		status = lock_once(client, &error);
	}
	if (status == REDLOCK_OK) {
		print_nodes(plan, inspection, opened.text);
	} else {
		fprintf(stderr, "%s\n", error.text[0] ? error.text : redlock_strerror(status));
	}
	free(inspection);
	redlock_blocking_close(client);
	return status == REDLOCK_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
