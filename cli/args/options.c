/* options.c */
#include "../../lib/text/words.h"
#include "args.h"
#include <redlock/semaphore.h>
#include <stddef.h>
#include <string.h>

/* values.c - numbers as people write them; pure. */

const char *value_number(const char *text, uint64_t max, uint64_t *number)
{
	const char *at = text;
	bool fits = rlk_digits(&at, number);
	if (at == text || *at != '\0') {
		return "expected a whole number";
	}
	return fits && *number <= max ? NULL : "too large a number";
}

/* options.c - every option: its names, where it belongs, how it is stored. */

#define ONCE_MAX_MS UINT64_C(86400000)

static const char *store_json(struct args *args, char *value)
{
	(void)value;
	args->manner.json = true;
	return NULL;
}

static const char *store_verbose(struct args *args, char *value)
{
	(void)value;
	args->manner.verbose++;
	return NULL;
}

static const char *store_quiet(struct args *args, char *value)
{
	(void)value;
	args->manner.quiet = true;
	return NULL;
}

static const char *store_help(struct args *args, char *value)
{
	(void)value;
	args->help = true;
	return NULL;
}

static const char *store_version(struct args *args, char *value)
{
	(void)value;
	args->version = true;
	return NULL;
}

static const char *store_node(struct args *args, char *value)
{
	size_t before = args->nodes.count;
	const char *wrong = rlk_node_list_add(&args->nodes, value);
	nodes_blot(value);
	return wrong == NULL && args->nodes.count == before ? "expected a URL" : wrong;
}

/* A second file is an error. Choosing one file, or merging them, could give the clients of a lock
 * different nodes. */
static const char *store_nodes_file(struct args *args, char *value)
{
	if (args->nodes_file != NULL) {
		return "given twice: name one file, which has all nodes, and is the same for all "
		       "clients of a lock";
	}
	args->nodes_file = value;
	return *value == '\0' ? "expected a file" : NULL;
}

static const char *store_credentials_file(struct args *args, char *value)
{
	struct credentials_files *files = &args->credentials;
	if (files->count == REDLOCK_NODES_MAX) {
		return "too many of them, 32 at most";
	}
	files->paths[files->count++] = value;
	return *value == '\0' ? "expected a file" : NULL;
}

static const char *store_key_format(struct args *args, char *value)
{
	args->key_format = value;
	return NULL;
}

static const char *store_tls_ca(struct args *args, char *value)
{
	args->tls_ca = value;
	return NULL;
}

static const char *store_tls_cert(struct args *args, char *value)
{
	args->tls_cert = value;
	return NULL;
}

static const char *store_tls_key(struct args *args, char *value)
{
	args->tls_key = value;
	return NULL;
}

/* A duration that is not 0 and fits the library's 32 bits. */
static const char *store_ms(uint32_t *ms, const char *value)
{
	uint64_t wide = 0;
	const char *wrong = value_duration(value, UINT32_MAX, &wide);
	if (wrong == NULL && wide == 0) {
		return "must be more than 0";
	}
	*ms = (uint32_t)wide;
	return wrong;
}

static const char *store_node_timeout(struct args *args, char *value)
{
	return store_ms(&args->node_timeout_ms, value);
}

static const char *store_max_ttl(struct args *args, char *value)
{
	return store_ms(&args->max_ttl_ms, value);
}

static const char *store_ttl(struct args *args, char *value)
{
	args->ttl_set = true;
	return store_ms(&args->ttl_ms, value);
}

static const char *store_no_restart_guard(struct args *args, char *value)
{
	(void)value;
	args->no_restart_guard = true;
	return NULL;
}

static const char *store_node_may_change(struct args *args, char *value)
{
	(void)value;
	args->node_may_change = true;
	return NULL;
}

static const char *store_unseen_failovers(struct args *args, char *value)
{
	if (strcmp(value, "accept") == 0) {
		args->unseen_failovers = UNSEEN_ACCEPT;
	} else if (strcmp(value, "refuse") == 0) {
		args->unseen_failovers = UNSEEN_REFUSE;
	} else {
		return "expected accept or refuse";
	}
	return NULL;
}

static const char *store_mismatch(struct args *args, char *value)
{
	int i = rlk_word_find(rlk_mismatch_words, value, strcmp);
	if (i < 0) {
		return "expected tell, refuse or ignore";
	}
	args->mismatch = (enum redlock_mismatch)i;
	args->mismatch_set = true;
	return NULL;
}

static const char *store_no_wait(struct args *args, char *value)
{
	(void)value;
	args->wait.never = true;
	return NULL;
}

static const char *store_wait(struct args *args, char *value)
{
	args->wait.limit_set = true;
	return value_duration(value, VALUE_DURATION_MAX_MS, &args->wait.limit_ms);
}

static const char *store_quorum_wait(struct args *args, char *value)
{
	const char *wrong = value_duration(value, VALUE_DURATION_MAX_MS, &args->wait.quorum_ms);
	args->wait.quorum_ms += args->wait.quorum_ms == 0; /* 0 would mean no limit. */
	return wrong;
}

static const char *store_held_code(struct args *args, char *value)
{
	uint64_t code = 0;
	if (value_number(value, 255, &code) != NULL) {
		return "expected an exit code from 0 to 255";
	}
	args->run.held_code = (int)code;
	args->run.held_code_set = true;
	return NULL;
}

static const char *store_quiet_if_held(struct args *args, char *value)
{
	(void)value;
	args->wait.quiet_if_held = true;
	return NULL;
}

static const char *store_min_hold(struct args *args, char *value)
{
	return value_duration(value, VALUE_DURATION_MAX_MS, &args->run.min_hold_ms);
}

/* Longer than a day is a mistake: clocks do not differ by that much. */
static const char *store_once(struct args *args, char *value)
{
	const char *wrong = value_duration(value, VALUE_DURATION_MAX_MS, &args->run.once_ms);
	if (wrong == NULL && args->run.once_ms == 0) {
		return "must be more than 0";
	}
	return wrong == NULL && args->run.once_ms > ONCE_MAX_MS
		       ? "expected at most 24h (a plain number is seconds)"
		       : wrong;
}

static const char *store_kill_after(struct args *args, char *value)
{
	uint64_t ms = 0;
	const char *wrong = value_duration(value, UINT32_MAX, &ms);
	args->run.kill_after_set = true;
	args->run.kill_after_ms = (uint32_t)ms;
	return wrong;
}

static const char *store_fence(struct args *args, char *value)
{
	(void)value;
	args->run.fence = true;
	return NULL;
}

static const char *store_permits(struct args *args, char *value)
{
	uint64_t count = 0;
	if (value_number(value, REDLOCK_PERMITS_MAX, &count) != NULL || count == 0) {
		return "expected a number from 1 to 64";
	}
	args->permits = (unsigned)count;
	return NULL;
}

static const char *store_also(struct args *args, char *value)
{
	if (*value == '\0') {
		return "must not be empty";
	}
	if (args->run.also_count == REDLOCK_RESOURCES_MAX - 1) {
		return "too many of them, 15 at most";
	}
	args->run.also[args->run.also_count++] = value;
	return NULL;
}

static const char *store_shared(struct args *args, char *value)
{
	(void)value;
	args->run.shared = true;
	return NULL;
}

static const char *store_shell_command(struct args *args, char *value)
{
	args->run.shell_command = value;
	return NULL;
}

static const char *store_stats(struct args *args, char *value)
{
	args->run.stats = value;
	return *value == '\0' ? "expected a file" : NULL;
}

static const char *store_watch(struct args *args, char *value)
{
	(void)value;
	args->status.watch = true;
	return NULL;
}

static const char *store_free(struct args *args, char *value)
{
	(void)value;
	args->status.free = true;
	return NULL;
}

static const char *store_cluster_nodes(struct args *args, char *value)
{
	uint64_t count = 0;
	if (value_number(value, REDLOCK_NODES_MAX, &count) != NULL || count == 0) {
		return "expected a number from 1 to 32";
	}
	args->cluster.nodes = (unsigned)count;
	return NULL;
}

static const char *store_cluster_port(struct args *args, char *value)
{
	uint64_t port = 0;
	if (value_number(value, 65535, &port) != NULL || port == 0) {
		return "expected a port from 1 to 65535";
	}
	args->cluster.port = (unsigned)port;
	return NULL;
}

static const char *store_cluster_dir(struct args *args, char *value)
{
	args->cluster.dir = value;
	return *value == '\0' ? "expected a directory" : NULL;
}

static const char *store_cluster_server(struct args *args, char *value)
{
	args->cluster.server = value;
	return *value == '\0' ? "expected a program" : NULL;
}

static const struct option options[] = {
	{"json", 0, false, OPTIONS_OUTPUT, store_json},
	{"verbose", 'v', false, OPTIONS_OUTPUT, store_verbose},
	{"quiet", 'q', false, OPTIONS_OUTPUT, store_quiet},
	{"help", 'h', false, OPTIONS_OUTPUT, store_help},
	{"version", 'V', false, OPTIONS_OUTPUT, store_version},
	{"node", 0, true, OPTIONS_NODES, store_node},
	{"nodes-file", 0, true, OPTIONS_NODES, store_nodes_file},
	{"credentials-file", 0, true, OPTIONS_NODES, store_credentials_file},
	{"key-format", 0, true, OPTIONS_NODES, store_key_format},
	{"tls-ca", 0, true, OPTIONS_NODES, store_tls_ca},
	{"tls-cert", 0, true, OPTIONS_NODES, store_tls_cert},
	{"tls-key", 0, true, OPTIONS_NODES, store_tls_key},
	{"node-timeout", 0, true, OPTIONS_NODES, store_node_timeout},
	{"max-ttl", 0, true, OPTIONS_NODES, store_max_ttl},
	{"no-restart-guard", 0, false, OPTIONS_NODES, store_no_restart_guard},
	{"node-may-change", 0, false, OPTIONS_TRUST, store_node_may_change},
	{"unseen-failovers", 0, true, OPTIONS_TRUST, store_unseen_failovers},
	{"mismatch", 0, true, OPTIONS_TRUST, store_mismatch},
	{"ttl", 0, true, OPTIONS_TTL, store_ttl},
	{"no-wait", 'n', false, OPTIONS_WAIT, store_no_wait},
	{"wait", 'w', true, OPTIONS_WAIT, store_wait},
	{"quorum-wait", 0, true, OPTIONS_WAIT, store_quorum_wait},
	{"quiet-if-held", 0, false, OPTIONS_WAIT, store_quiet_if_held},
	{"conflict-exit-code", 'E', true, OPTIONS_RUN, store_held_code},
	{"once", 0, true, OPTIONS_RUN, store_once},
	{"min-hold", 0, true, OPTIONS_RUN, store_min_hold},
	{"kill-after", 0, true, OPTIONS_RUN, store_kill_after},
	{"fence", 0, false, OPTIONS_RUN, store_fence},
	{"permits", 0, true, OPTIONS_RUN | OPTIONS_STATUS, store_permits},
	{"also", 0, true, OPTIONS_RUN, store_also},
	{"shared", 0, false, OPTIONS_RUN, store_shared},
	{"command", 'c', true, OPTIONS_RUN, store_shell_command},
	{"stats", 0, true, OPTIONS_RUN, store_stats},
	{"watch", 0, false, OPTIONS_STATUS, store_watch},
	{"free", 0, false, OPTIONS_STATUS, store_free},
	{"nodes", 0, true, OPTIONS_CLUSTER, store_cluster_nodes},
	{"port", 0, true, OPTIONS_CLUSTER, store_cluster_port},
	{"dir", 0, true, OPTIONS_CLUSTER, store_cluster_dir},
	{"server", 0, true, OPTIONS_CLUSTER, store_cluster_server},
};

const struct option *option_by_name(const char *name, size_t length)
{
	for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
		const char *own = options[i].name;
		if (strlen(own) == length && memcmp(own, name, length) == 0) {
			return &options[i];
		}
	}
	return NULL;
}

const struct option *option_by_letter(char letter)
{
	for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
		if (letter != '\0' && options[i].letter == letter) {
			return &options[i];
		}
	}
	return NULL;
}
