/* metrics.c - a client's numbers in a file, as node_exporter's textfile collector reads it. */
#include "run.h"

#include "../../lib/messages/escape.h"
#include "../../lib/util/stats_text.h"
#include "../output/output.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define INTERVAL_MS 10000

static bool write_whole(const char *path, const char *text, size_t len)
{
	/* Do not follow a link that another user has put there. */
	unlink(path);
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "w");
	if (file == NULL) {
		return false;
	}
	bool good = fwrite(text, 1, len, file) == len;
	return fclose(file) == 0 && good;
}

/* A reader sees either the old text or the new one. */
static bool replace(const char *path, const char *text, size_t len)
{
	char *part;
	if (asprintf(&part, "%s.%ld", path, (long)getpid()) < 0) {
		return false;
	}
	bool good = write_whole(part, text, len) && rename(part, path) == 0;
	if (!good) {
		int error = errno;
		unlink(part);
		errno = error;
	}
	free(part);
	return good;
}

static bool ends_in(const char *line, size_t len, const char *end)
{
	size_t end_len = strlen(end);
	return len >= end_len && memcmp(line + len - end_len, end, end_len) == 0;
}

/* A gauge describes a moment, and must not stay in the file for days after the run. Each metric has
 * two comment lines before it; the second one gives its type. */
static void drop_gauges(char *text)
{
	char *to = text, *help = text;
	bool dropping = false;
	for (char *line = text, *end; *line != '\0'; line = end) {
		end = strchr(line, '\n') + 1;
		size_t len = (size_t)(end - line);
		if (strncmp(line, "# HELP ", 7) == 0) {
			help = to;
			dropping = false;
		} else if (ends_in(line, len, " gauge\n")) {
			to = help;
			dropping = true;
		}
		if (!dropping) {
			memmove(to, line, len);
			to += len;
		}
	}
	*to = '\0';
}

/* ---- Labels ---------------------------------------------------------------------------------- */

/* Two commands of one machine may have the same lock, as readers or with a permit each.
 * node_exporter drops lines that differ in nothing but their number, so each line names its file,
 * too. */
static void put_file(FILE *to, const char *path)
{
	const char *slash = strrchr(path, '/');
	fputs(",file=\"", to);
	for (const char *at = slash != NULL ? slash + 1 : path; *at != '\0'; at++) {
		unsigned char byte = (unsigned char)*at;
		if (byte < ' ' || byte >= 127) {
			fprintf(to, "\\\\x%02x", byte);
		} else {
			fprintf(to, byte == '"' || byte == '\\' ? "\\%c" : "%c", byte);
		}
	}
	fputs("\"", to);
}

/* Parses the first label of the first sample, {client="NAME", and returns its length. Every sample
 * begins with the same label. */
static size_t client_label(const char *counted, const char **label)
{
	while (*counted == '#') {
		counted = strchr(counted, '\n') + 1;
	}
	*label = strchr(counted, '{');
	const char *end = strchr(*label, '"') + 1;
	while (*end != '"') {
		end += *end == '\\' ? 2 : 1;
	}
	return (size_t)(end + 1 - *label);
}

static void put_lines(FILE *to, const char *counted, size_t label_len, const char *path)
{
	for (const char *line = counted, *end; *line != '\0'; line = end) {
		end = strchr(line, '\n') + 1;
		if (*line != '#') {
			size_t len = strcspn(line, "{") + label_len;
			fwrite(line, 1, len, to);
			put_file(to, path);
			line += len;
		}
		fwrite(line, 1, (size_t)(end - line), to);
	}
}

/* ---- The file -------------------------------------------------------------------------------- */

/* What became of the command itself: a gauge that stays. */
static void put_outcome(FILE *to, const struct metrics *metrics, const char *label,
			size_t label_len, const char *name, const char *help, bool so)
{
	fprintf(to, "# HELP redlock_run_%s %s\n# TYPE redlock_run_%s gauge\nredlock_run_%s", name,
		help, name, name);
	fwrite(label, 1, label_len, to);
	put_file(to, metrics->path);
	fprintf(to, "} %d\n", so);
}

static bool export_whole(const struct metrics *metrics, bool last, enum run_end end)
{
	char *counted = rlk_stats_text_new(metrics->client, metrics->name), *text = NULL;
	size_t len = 0;
	FILE *page = counted != NULL ? open_memstream(&text, &len) : NULL;
	bool good = page != NULL;
	if (good) {
		if (last) {
			drop_gauges(counted);
		}
		const char *label;
		size_t label_len = client_label(counted, &label);
		put_lines(page, counted, label_len, metrics->path);
		put_outcome(page, metrics, label, label_len, "lost",
			    "Its lease was lost, and the command stopped.", end == RUN_LOST);
		put_outcome(page, metrics, label, label_len, "no_quorum",
			    "Too few nodes granted the lock, and the command was not started.",
			    end == RUN_NO_QUORUM);
		put_outcome(page, metrics, label, label_len, "max_hold_reached",
			    "The command ran for longer than --max-hold, and was stopped.",
			    end == RUN_MAX_HOLD);
		good = fclose(page) == 0 && replace(metrics->path, text, len);
	}
	int error = errno;
	free(text);
	free(counted);
	errno = error;
	return good;
}

static void export(struct metrics *metrics, bool last, enum run_end end)
{
	if (!export_whole(metrics, last, end) && !metrics->told) {
		const char *why = strerror(errno);
		char shown[RLK_PATH_SHOWN_MAX];
		metrics->told = true; /* The command continues without statistics. */
		out_error(metrics->name, "--stats: %s: %s; the command continues without metrics",
			  rlk_path_shown(shown, metrics->path), why);
	}
}

static void on_inspected(struct redlock_client *client, int status,
			 const struct redlock_inspection *inspection, void *data)
{
	struct metrics *metrics = data;
	(void)client;
	(void)status;
	(void)inspection;
	metrics->asks = false;
	if (!metrics->over) {
		export(metrics, false, RUN_WELL);
	}
}

/* Renewals do not show whether the nodes still grant new locks, so the nodes are inspected. The
 * first result comes when each node has connected or failed to. */
static void on_timer(uv_timer_t *timer)
{
	struct metrics *metrics = timer->data;
	if (!metrics->asks) {
		metrics->asks =
			redlock_inspect(metrics->client, NULL, 0, on_inspected, metrics) == 0;
	}
}

void metrics_start(struct metrics *metrics, uv_loop_t *loop, struct redlock_client *client,
		   const char *name, const char *path)
{
	*metrics = (struct metrics){.client = client, .name = name, .path = path};
	uv_timer_init(loop, &metrics->timer);
	metrics->timer.data = metrics;
	if (path != NULL) {
		uv_timer_start(&metrics->timer, on_timer, 0, INTERVAL_MS);
		uv_unref((uv_handle_t *)&metrics->timer);
	}
}

void metrics_stop(struct metrics *metrics, enum run_end end)
{
	metrics->over = true;
	if (metrics->path != NULL) {
		export(metrics, true, end);
	}
	uv_close((uv_handle_t *)&metrics->timer, NULL);
}
