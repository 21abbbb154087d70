/* credentials_files.c - options.credentials_file: assign the files to the nodes, and check them.
 *
 * They are checked once, when the client is made, so that a wrong name is reported as a mistake. If
 * a file is missing later, only that log-in fails. */
#include <string.h>

#include "client.h"
#include "nodes.h"
#include "redis/credentials_file.h"

static size_t count_names(const char *names)
{
	size_t count = 1;

	while ((names = strchr(names, '\n')) != NULL) {
		names++;
		count++;
	}
	return count;
}

int rlk_credentials_check_urls(const struct rlk_given *given, struct redlock_error *error)
{
	unsigned i;

	for (i = 0; i < given->count; i++) {
		if (given->urls[i].user[0] != '\0' || given->urls[i].password[0] != '\0') {
			return rlk_error(error, REDLOCK_EINVAL,
					 "credentials_file: the URL of node %u names a user or a "
					 "password, too: keep one of them",
					 given->numbers[i]);
		}
	}
	return 0;
}

static int check_file(const char *name, struct redlock_error *error)
{
	struct rlk_credentials_file file;
	const char *wrong = rlk_credentials_file_read(&file, name);

	rlk_credentials_file_drop(&file);
	return wrong == NULL
		       ? 0
		       : rlk_error(error, REDLOCK_EINVAL, "credentials_file: %s: %s", name, wrong);
}

/* One name for all nodes, or one for each. */
static int assign(struct redlock_client *client, size_t count, struct redlock_error *error)
{
	char *name = client->credentials_files;
	int status = 0;
	size_t i;

	for (i = 0; status == 0 && i < client->cluster.node_count; i++) {
		client->link[i].credentials_file = name;
		if (i < count) {
			name[strcspn(name, "\n")] = '\0';
			status = check_file(name, error);
		}
		if (i + 1 < count) {
			name += strlen(name) + 1;
		}
	}
	return status;
}

int rlk_client_open_credentials(struct redlock_client *client, const struct rlk_given *given,
				struct redlock_error *error)
{
	const char *names = client->options.credentials_file;
	size_t count;
	int status;

	client->options.credentials_file = NULL; /* The caller's. */
	if (names == NULL || client->options.credentials != NULL) {
		return 0;
	}
	count = count_names(names);
	if (count > 1 && count != client->cluster.node_count) {
		return rlk_error(error, REDLOCK_EINVAL,
				 "credentials_file: %zu files for %u nodes: give one for all, or "
				 "one for each, in the order of the nodes",
				 count, client->cluster.node_count);
	}
	status = rlk_credentials_check_urls(given, error);
	if (status != 0) {
		return status;
	}
	client->credentials_files = rlk_copy_text(client, names);
	client->each_has_credentials = count > 1;
	return client->credentials_files == NULL ? rlk_error(error, REDLOCK_ENOMEM, "out of memory")
						 : assign(client, count, error);
}
