/* settings.c */
#include "args.h"
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

/* nodes.c - lists of nodes as the command line has them. */

void nodes_blot(char *list)
{
	char *at = strstr(list, "://");
	at = at != NULL ? at + 3 : list;
	for (char *end = strrchr(at, '@'); end != NULL && at < end; at++) {
		*at = '*';
	}
}

/* Where a URL leads: its host and port, or its path. */
static size_t find_place(const char *url, const char **place)
{
	static const char usual_port[] = ":6379";
	const size_t port = strlen(usual_port);
	const char *at = strstr(url, "://");
	at = at != NULL ? at + 3 : url;
	const char *host = strrchr(at, '@');
	*place = host != NULL ? host + 1 : at;
	if (**place == '/') {
		return strcspn(*place, "?");
	}
	size_t length = strcspn(*place, "/?");
	bool usual = length > port && strncmp(*place + length - port, usual_port, port) == 0;
	return usual ? length - port : length;
}

bool nodes_same(const char *url, const char *other)
{
	const char *place, *second;
	size_t length = find_place(url, &place);
	return find_place(other, &second) == length &&
	       (*place == '/' ? strncmp(place, second, length) == 0
			      : strncasecmp(place, second, length) == 0);
}

static bool is_there_before(const struct rlk_node_list *nodes, size_t at)
{
	size_t i = 0;
	while (i < at && !nodes_same(nodes->urls[i], nodes->urls[at])) {
		i++;
	}
	return i < at;
}

char *nodes_url(const struct rlk_node_list *nodes, size_t index)
{
	for (size_t i = 0; i < nodes->count; i++) {
		if (rlk_node_list_is_bar(nodes->urls[i]) || is_there_before(nodes, i)) {
			continue;
		}
		if (index-- == 0) {
			return nodes->urls[i];
		}
	}
	return NULL;
}

/* credentials.c - the files with user and password for the nodes. The library reads them. */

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
	struct stat about;
	for (size_t i = 0; i < args->credentials.count; i++) {
		const char *path = args->credentials.paths[i];
		if (stat(path, &about) == 0 && (about.st_mode & S_IROTH) != 0) {
			return path;
		}
	}
	return args->settings != NULL && args->settings->exposed ? args->settings->file : NULL;
}

/* settings.c - the settings of this machine, for what the command line leaves open.
 *
 * The library reads them, as it does for every program without nodes of its own. Each option that
 * was given counts in place of its own setting alone. */

/* Copy all nodes or none: a client that leaves out a node has another majority. */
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

static void fill_text(const char **to, const char *text)
{
	if (*to == NULL) {
		*to = text;
	}
}

static void fill_ms(uint32_t *to, uint32_t ms)
{
	if (*to == 0) {
		*to = ms;
	}
}

/* One name on each line. */
static void fill_credentials(struct credentials_files *files, const char *names)
{
	if (files->count > 0 || names == NULL || (files->names = strdup(names)) == NULL) {
		return;
	}
	for (char *rest = files->names, *name; (name = strsep(&rest, "\n")) != NULL;) {
		files->paths[files->count++] = name;
	}
}

/* extend and unlock continue a lease, and do not check which server answers. */
static void fill_trust(struct args *args)
{
	const struct redlock_options *options = args->settings->options;
	if (!args->mismatch_set) {
		args->mismatch = options->mismatch;
	}
	if (!(args->verb->options & OPTIONS_TRUST)) {
		return;
	}
	args->node_may_change = args->node_may_change || options->node_may_change;
	if (args->unseen_failovers == UNSEEN_TELL) {
		args->unseen_failovers = options->refuse_unseen_failovers	    ? UNSEEN_REFUSE
					 : args->settings->accepts_unseen_failovers ? UNSEEN_ACCEPT
										    : UNSEEN_TELL;
	}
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
	if (strcmp(options->key_format, "%s") != 0) {
		fill_text(&args->key_format, options->key_format);
	}
	fill_text(&args->tls_ca, options->tls_ca_file);
	fill_text(&args->tls_cert, options->tls_cert_file);
	fill_text(&args->tls_key, options->tls_key_file);
	fill_credentials(&args->credentials, options->credentials_file);
	fill_ms(&args->node_timeout_ms, options->node_timeout_ms);
	fill_ms(&args->max_ttl_ms, options->max_ttl_ms);
	/* A lower --max-ttl alone lowers the TTL with it. */
	fill_ms(&args->ttl_ms,
		options->ttl_ms < args->max_ttl_ms ? options->ttl_ms : args->max_ttl_ms);
	fill_trust(args);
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

bool settings_have(const struct args *args, const char *text)
{
	if (args->settings == NULL || text == NULL) {
		return false;
	}
	const struct redlock_options *options = args->settings->options;
	return text == options->key_format || text == options->tls_ca_file ||
	       text == options->tls_cert_file || text == options->tls_key_file ||
	       text == args->credentials.names;
}

const char *settings_nodes_from(const struct args *args)
{
	return args->nodes.source != NULL ? args->nodes.source : "the command line";
}
