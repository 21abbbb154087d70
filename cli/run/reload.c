/* reload.c - gives a running command the new list of nodes when its file changes.
 *
 * An administrator may change the servers while a command runs for days. All signals are meant for
 * the command, so the file is polled instead. It is read only after it has been unchanged for one
 * interval, to avoid reading it while it is being written or replaced.
 *
 *   the file changes ---> it is stable ----> its list is different -----> the client accepts it
 *                                                                    \--> or refuses it: retry
 *
 * The client may accept a refused list later. It must switch to "old | new" before it can switch to
 * "new", and that first step lasts until the new servers can vote. */
#include "run.h"

#include "../../lib/messages/restart_advice.h"
#include "../../lib/messages/status.h"
#include "../args/args.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#define INTERVAL_MS 2000
/* A change that is still pending after this many intervals is reported. */
#define PENDING_INTERVALS 3

/* ---- The file -------------------------------------------------------------------------------- */

/* Symbolic links are followed, because a Kubernetes ConfigMap is updated through one. Anything but
 * a regular file yields zeros, because reading a pipe may block and works only once. The call is
 * synchronous, since libuv aborts if it cannot start a worker thread. */
static uv_stat_t stat_file(const char *path)
{
	uv_fs_t request;
	uv_stat_t seen = {0};
	if (uv_fs_stat(NULL, &request, path, NULL) == 0 && S_ISREG(request.statbuf.st_mode)) {
		seen = request.statbuf;
	}
	uv_fs_req_cleanup(&request);
	return seen;
}

static bool same_time(const uv_timespec_t *a, const uv_timespec_t *b)
{
	return a->tv_sec == b->tv_sec && a->tv_nsec == b->tv_nsec;
}

static bool same_file(const uv_stat_t *a, const uv_stat_t *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
	       same_time(&a->st_mtim, &b->st_mtim) && same_time(&a->st_ctim, &b->st_ctim);
}

/* ---- The nodes ------------------------------------------------------------------------------- */

static const char *name_of(const struct reload *reload)
{
	return reload->args->operands[0];
}

/* This is printed even with --quiet and --json, because the command will lose its lock when the old
 * nodes are removed. */
static void refuse(const struct reload *reload, const char *why)
{
	out_alarm(name_of(reload), "goes on with the nodes that it has: %s", why);
}

/* On failure, returns false and sets @error. */
static bool read_file(const struct reload *reload, struct rlk_node_list *nodes,
		      struct redlock_error *error)
{
	if (reload->seen.st_ino == 0) {
		snprintf(error->text, sizeof error->text, "%s is missing or is not a regular file",
			 reload->path);
		return false;
	}
	if (reload->args->nodes_file == NULL) {
		return settings_read_nodes(nodes, error);
	}
	const char *problem = rlk_node_list_read(nodes, reload->path);
	if (problem != NULL) {
		snprintf(error->text, sizeof error->text, "%s: %s", reload->path, problem);
	}
	return problem == NULL;
}

static bool same_nodes(const struct rlk_node_list *a, const struct rlk_node_list *b)
{
	size_t i = 0;
	while (i < a->count && i < b->count && strcmp(a->urls[i], b->urls[i]) == 0) {
		i++;
	}
	return i == a->count && i == b->count;
}

static void on_changed(struct redlock_client *client, int status,
		       const struct redlock_report *report, void *data)
{
	struct reload *reload = data;
	(void)client;
	if (status != 0) {
		return;
	}
	/* If the delay was reported, report its end in the same way. */
	out_say(reload->reported ? OUT_ALARM : OUT_NOTE, name_of(reload),
		"goes on with %zu node%s: %s has changed", report->node_count,
		report->node_count == 1 ? "" : "s", reload->path);
	reload->pending = reload->reported = false;
}

static void report_if_late(struct reload *reload)
{
	if (!reload->pending || ++reload->pending_intervals != PENDING_INTERVALS) {
		return;
	}
	reload->reported = true;
	out_alarm(name_of(reload),
		  "the nodes in %s are not in use yet: too few of them can vote, or the lease has "
		  "to be renewed first. Run 'redlock status' on this machine, and do not continue "
		  "with the change until this command uses them. The change also needs a quorum of "
		  "the old list: " RLK_RESTART_ADVICE,
		  reload->path);
}

/* Offer @nodes to the client. Returns true if it accepts them, in which case reload->args owns
 * them. */
static bool offer_nodes(struct reload *reload, struct rlk_node_list *nodes,
			struct redlock_error *error)
{
	/* Without URLs the library reads the settings itself, and so gets the credentials files. */
	size_t count = reload->args->nodes_file != NULL ? nodes->count : 0;
	if (redlock_client_set_nodes(reload->client, (const char *const *)nodes->urls, count,
				     on_changed, reload, error) != 0) {
		return false;
	}
	reload->pending = true;
	reload->pending_intervals = 0;
	out_detail(name_of(reload), "%s has changed: its nodes take over when enough can vote",
		   reload->path);
	rlk_node_list_clear(&reload->args->nodes);
	reload->args->nodes = *nodes;
	*nodes = (struct rlk_node_list){0};
	return true;
}

/* Report a refused list, with the file and the line of the URL at fault. The library adds both if
 * it has read the settings itself. */
static void refuse_nodes(const struct reload *reload, const struct rlk_node_list *nodes,
			 struct redlock_error *error)
{
	if (reload->args->nodes_file != NULL && error->node != 0) {
		rlk_node_list_explain(nodes, error);
	} else if (reload->args->nodes_file != NULL) {
		rlk_error(error, error->status, "%s: %s", reload->path, error->text);
	}
	refuse(reload, error->text);
}

static void read_again(struct reload *reload)
{
	struct rlk_node_list nodes = {0};
	struct redlock_error error = {0};
	rlk_node_list_clear(&reload->refused);
	if (!read_file(reload, &nodes, &error)) {
		refuse(reload, error.text);
		rlk_node_list_clear(&nodes);
		return;
	}
	/* While a change is pending, the edit may have corrected the name of a credentials file. */
	if (!reload->pending && same_nodes(&nodes, &reload->args->nodes)) {
		rlk_node_list_clear(&nodes);
	} else if (!offer_nodes(reload, &nodes, &error)) {
		refuse_nodes(reload, &nodes, &error);
		reload->refused = nodes;
	}
}

/* ---- Polling --------------------------------------------------------------------------------- */

static void on_timer(uv_timer_t *timer)
{
	struct reload *reload = timer->data;
	uv_stat_t now = stat_file(reload->path);
	report_if_late(reload);
	if (!same_file(&now, &reload->seen)) {
		reload->seen = now;
		reload->changed = true;
	} else if (reload->changed) {
		reload->changed = false;
		read_again(reload);
	} else if (reload->refused.count > 0) {
		offer_nodes(reload, &reload->refused, NULL);
	}
}

static const char *find_path(const struct args *args)
{
	const struct redlock_settings *settings = args->settings;
	if (args->nodes_file != NULL) {
		return args->nodes_file;
	}
	/* NULL if the nodes come from REDLOCK_NODES. */
	return settings != NULL && settings->file != NULL &&
			       strcmp(settings->file, settings->nodes_from) == 0
		       ? settings->file
		       : NULL;
}

void reload_start(struct reload *reload, uv_loop_t *loop, struct redlock_client *client,
		  struct args *args)
{
	*reload = (struct reload){.client = client, .args = args, .path = find_path(args)};
	uv_timer_init(loop, &reload->timer);
	reload->timer.data = reload;
	/* reload->seen starts empty, so a change since the nodes were read is found, too. */
	if (reload->path != NULL && stat_file(reload->path).st_ino != 0) {
		uv_timer_start(&reload->timer, on_timer, INTERVAL_MS, INTERVAL_MS);
	}
}

void reload_stop(struct reload *reload)
{
	rlk_node_list_clear(&reload->refused);
	uv_close((uv_handle_t *)&reload->timer, NULL);
}
