/* credentials_files.c - options.credentials_file: assign the files to the nodes, and check them.
 *
 * The files are checked when the client is created, and when a change of nodes brings new files, so
 * that a wrong path is reported immediately. If a file is missing later, only that login fails.
 * Every list of nodes passes through here, with or without files, so this is also where
 * clear_text.c checks who would get which password.
 *
 * All names are kept in one block, and each link points into it. redis/credentials.c reads the
 * files. */
#include "credentials_files.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../messages/escape.h"
#include "../messages/status.h"
#include "../parse/words.h"
#include "../redis/credentials.h"
#include "clear_text.h"
#include "client.h"
#include "memory.h"
#include "nodes.h"

#define DIR_MAX 4096

static size_t count_names(const char *names)
{
	size_t count = 1;

	while ((names = strchr(names, '\n')) != NULL) {
		names++;
		count++;
	}
	return count;
}

static int check_urls(const struct rlk_parsed_nodes *given, struct redlock_error *error)
{
	unsigned i;

	for (i = 0; i < given->count; i++) {
		if (given->urls[i].user[0] != '\0' || given->urls[i].password[0] != '\0') {
			return rlk_error_about(error, "credentials_file",
					       "the URL of {node} %u names a user or a "
					       "password, too: keep one of them",
					       given->numbers[i]);
		}
	}
	return 0;
}

static int check_file(const char *name, struct redlock_error *error)
{
	struct rlk_credentials_file file;
	const char *problem = rlk_credentials_file_read(&file, name);
	char shown[RLK_PATH_SHOWN_MAX];

	rlk_credentials_file_drop(&file);
	return problem == NULL ? 0
			       : rlk_error_about(error, "credentials_file", "%s: %s",
						 rlk_path_shown(shown, name), problem);
}

/* The three voters of a Cluster count as one, since they have one URL. */
static unsigned count_urls(const struct rlk_parsed_nodes *given)
{
	unsigned i, count = 0;

	for (i = 0; i < given->count; i++) {
		count += given->urls[i].voter == 0;
	}
	return count;
}

static unsigned first_voter(const struct rlk_parsed_nodes *given, unsigned node)
{
	unsigned i = 0;

	while (i < node && !rlk_url_same_group(&given->urls[i], &given->urls[node])) {
		i++;
	}
	return i;
}

/* Returns the prefix that makes a relative path absolute, because the program may change its
 * working directory. It is empty if the program cannot reach that directory from the root. */
static const char *path_prefix(char cwd[DIR_MAX])
{
#ifndef __wasm__ /* There, the host passes absolute paths, which may be those of Windows. */
	struct stat found;

	if (getcwd(cwd, DIR_MAX - 1) != NULL && stat(cwd, &found) == 0) {
		return strcat(cwd, "/");
	}
#endif
	return strcpy(cwd, "");
}

/* Split @names into a path in @out for each of the nodes in @given, and check the files. There is
 * one name for all nodes, or one for each URL. */
static int split(char *out, const char *prefix, const char *names,
		 const struct rlk_parsed_nodes *given, const char **files,
		 struct redlock_error *error)
{
	size_t count = count_names(names), length;
	unsigned i;
	int status;

	if (count > 1 && count != count_urls(given)) {
		return rlk_error_about(error, "credentials_file",
				       "%zu files for %u {nodes}: give one for all, or "
				       "one for each, in the order of the {nodes}%s",
				       count, count_urls(given),
				       count_urls(given) < given->count ? "; a Cluster has one file"
									: "");
	}
	status = check_urls(given, error);
	for (i = 0; status == 0 && i < given->count; i++) {
		if (i > 0 && count == 1) {
			files[i] = files[0];
		} else if (given->urls[i].voter > 0) {
			files[i] = files[first_voter(given, i)];
		} else {
			files[i] = out;
			out = stpcpy(out, names[0] == '/' ? "" : prefix);
			length = strcspn(names, "\n");
			memcpy(out, names, length);
			out[length] = '\0';
			status = check_file(out, error);
			names += length + 1;
			out += length + 1;
		}
	}
	return status;
}

/* Returns the number of bytes needed for the paths that the links currently use. */
static size_t present_size(const struct redlock_client *client)
{
	size_t i, size = 0;

	for (i = 0; i < client->core.node_count; i++) {
		if (client->link[i].credentials_file != NULL) {
			size += strlen(client->link[i].credentials_file) + 1;
		}
	}
	return size;
}

/* Give the nodes in @given the files in @names. Other nodes keep theirs, since they may still be in
 * use. @places is NULL for a new client. On failure, nothing changes. */
static int assign(struct redlock_client *client, const struct rlk_parsed_nodes *given,
		  const unsigned *places, const char *names, struct redlock_error *error)
{
	char cwd[DIR_MAX];
	const char *prefix = path_prefix(cwd), *files[REDLOCK_NODES_MAX] = {0}, *file;
	size_t size = given->count * strlen(prefix) + strlen(names) + 1;
	char *block = rlk_calloc(client, size + present_size(client)), *end;
	unsigned i;
	int status;

	if (block == NULL) {
		return rlk_error(error, REDLOCK_ENOMEM, "out of memory");
	}
	end = block + size;
	status = split(block, prefix, names, given, files, error);
	if (status == 0) {
		status = rlk_clear_text_check(client, given, files, places != NULL, error);
	}
	if (status != 0) {
		rlk_free(client, block);
		return status;
	}
	for (i = 0; i < client->core.node_count; i++) {
		file = client->link[i].credentials_file;
		if (file != NULL) {
			client->link[i].credentials_file = end;
			end = stpcpy(end, file) + 1;
		}
	}
	for (i = 0; i < given->count; i++) {
		client->link[places != NULL ? places[i] : i].credentials_file = files[i];
	}
	rlk_free(client, client->credentials_files.names);
	client->credentials_files.names = block;
	client->credentials_files.one_per_node = count_names(names) > 1;
	return 0;
}

int rlk_credentials_files_open(struct redlock_client *client, const struct rlk_parsed_nodes *given,
			       struct redlock_error *error)
{
	const char *names = client->options.credentials_file, *files[REDLOCK_NODES_MAX] = {0};

	client->options.credentials_file = NULL; /* The string belongs to the caller. */
	if (names == NULL || client->options.credentials != NULL) {
		return rlk_clear_text_check(client, given, files, false, error);
	}
	return assign(client, given, NULL, names, error);
}

/* ---- When the nodes change ------------------------------------------------------------------- */

/* Returns true if the client takes its credentials files from the settings, rather than from an
 * option of the program, which overrides them. The client does not know where its files came from,
 * because programs such as the redlock command read the settings themselves. However, every change
 * keeps a node, so if the files came from the settings, @names still includes one of them. */
static bool follows_settings(const struct redlock_client *client, const char *names)
{
	const char *file;
	unsigned i;

	for (i = 0; i < client->core.node_count; i++) {
		file = client->link[i].credentials_file;
		if (file != NULL && rlk_has_item(names, "\n", file)) {
			return true;
		}
	}
	return client->credentials_files.names == NULL && client->options.credentials == NULL;
}

int rlk_credentials_files_change(struct redlock_client *client,
				 const struct rlk_parsed_nodes *given, const unsigned *places,
				 const char *names, struct redlock_error *error)
{
	const char *files[REDLOCK_NODES_MAX] = {0};
	unsigned i;
	int status;

	if (names != NULL && (client->credentials_files.one_per_node || count_names(names) > 1) &&
	    follows_settings(client, names)) {
		return assign(client, given, places, names, error);
	}
	if (client->credentials_files.one_per_node) {
		return rlk_error_about(error, "credentials_file",
				       "each {node} has its own file, so add the new {nodes} and "
				       "their files to the settings file, or create a new client");
	}
	for (i = 0; i < given->count; i++) {
		files[i] = client->credentials_files.names;
	}
	status = client->credentials_files.names != NULL ? check_urls(given, error) : 0;
	if (status == 0) {
		status = rlk_clear_text_check(client, given, files, true, error);
	}
	for (i = 0; status == 0 && i < given->count; i++) {
		client->link[places[i]].credentials_file = files[i];
	}
	return status;
}
