/* settings.c - uses the settings of this machine for options that the command line omits.
 *
 * The library reads the settings, as it does for every program without nodes of its own. An option
 * on the command line overrides only its own setting. */
#include "args.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* ---- Credentials files, which the library reads ---------------------------------------------- */

char *credentials_names(const struct credentials_files *files)
{
	size_t size = 1;
	for (size_t i = 0; i < files->count; i++) {
		size += strlen(files->paths[i]) + 1;
	}
	char *names = files->count > 0 ? malloc(size) : NULL;
	char *at = names;
	for (size_t i = 0; names != NULL && i < files->count; i++) {
		at = stpcpy(at, i > 0 ? "\n" : "");
		at = stpcpy(at, files->paths[i]);
	}
	return names;
}

const char *credentials_exposed(const struct args *args)
{
	struct stat info;
	for (size_t i = 0; i < args->credentials.count; i++) {
		const char *path = args->credentials.paths[i];
		if (stat(path, &info) == 0 && (info.st_mode & S_IROTH) != 0) {
			return path;
		}
	}
	return args->settings != NULL && args->settings->exposed ? args->settings->file : NULL;
}

/* ---- Settings -------------------------------------------------------------------------------- */

/* Copy all nodes or none, because a client that omits a node has a different majority. */
static bool copy_nodes(const struct redlock_settings *settings, struct rlk_node_list *nodes,
		       struct redlock_error *error)
{
	nodes->source = settings->nodes_from;
	for (size_t i = 0; i < settings->url_count; i++) {
		nodes->urls[i] = strdup(settings->urls[i]);
		if (nodes->urls[i] == NULL) {
			rlk_node_list_clear(nodes);
			*error = (struct redlock_error){.text = "out of memory"};
			return false;
		}
		nodes->lines[i] = settings->lines[i];
		nodes->count++;
	}
	return true;
}

/* @names has one path on each line. */
static void fill_credentials(struct credentials_files *files, const char *names)
{
	if (files->count > 0 || names == NULL || (files->names = strdup(names)) == NULL) {
		return;
	}
	for (char *rest = files->names, *name; (name = strsep(&rest, "\n")) != NULL;) {
		files->paths[files->count++] = name;
	}
}

/* extend and unlock continue a lease, whatever server it is on. However, every verb
 * has to know whether to ignore the settings of other clients. */
static bool uses_setting(const struct verb *verb, enum rlk_option_id id)
{
	return option_groups(id) != OPTIONS_TRUST || (verb->options & OPTIONS_TRUST) != 0 ||
	       id == RLK_OPTION_mismatch;
}

void settings_fill(struct args *args)
{
	if (!(args->verb->options & OPTIONS_NODES) || args->nodes.count > 0 ||
	    args->nodes_file != NULL ||
	    redlock_settings_read(&args->settings, &args->settings_error) != 0 ||
	    !copy_nodes(args->settings, &args->nodes, &args->settings_error)) {
		return;
	}
	const struct redlock_options *options = args->settings->options;
	for (enum rlk_option_id id = 0; id < RLK_OPTION_COUNT; id++) {
		if (rlk_option_table[id].setting != NULL && !args->given[id] &&
		    uses_setting(args->verb, id)) {
			rlk_option_copy(id, &args->client, options);
		}
	}
	args->client.accept_unseen_failovers = args->settings->accepts_unseen_failovers;
	fill_credentials(&args->credentials, options->credentials_file);
}

bool settings_read_nodes(struct rlk_node_list *nodes, struct redlock_error *error)
{
	struct redlock_settings *settings = NULL;
	bool good =
		redlock_settings_read(&settings, error) == 0 && copy_nodes(settings, nodes, error);
	nodes->source = NULL; /* That text is freed with the settings. */
	redlock_settings_free(settings);
	return good;
}

void settings_clear(struct args *args)
{
	free(args->credentials.names);
	redlock_settings_free(args->settings);
}

bool settings_have(const struct args *args, enum rlk_option_id id)
{
	if (id == RLK_OPTION_credentials_file) {
		return args->credentials.names != NULL &&
		       args->credentials.paths[0] == args->credentials.names;
	}
	return args->settings != NULL && !args->given[id] &&
	       rlk_option_text(id, &args->client) != NULL;
}
