/* ready.c - tells the caller that the lock is held, when there is no COMMAND.
 *
 * The owner token is not printed: standard output may be a log. */
#include "ready.h"

#include <inttypes.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static void print_json(const struct run *run)
{
	struct json json;
	json_begin(&json, stdout);
	json_string(&json, "event", "held");
	json_string(&json, "name", run->name);
	if (run->fence != 0) {
		json_uint(&json, "fence", run->fence);
	}
	if (run->slot >= 0) {
		json_int(&json, "slot", run->slot);
	}
	json_end(&json);
}

static void print_text(const struct run *run, const char *name)
{
	printf("redlock: %s: held until Ctrl-C or TERM", name);
	if (run->fence != 0) {
		printf(", fencing token %" PRIu64, run->fence);
	}
	if (run->slot >= 0) {
		printf(", slot %d", run->slot);
	}
	printf("\n");
	fflush(stdout);
}

/* sd_notify(3) in a few lines, so that the tool does not need libsystemd. */
static void notify(const char *name)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	char text[300];
	const char *path = getenv("NOTIFY_SOCKET");
	size_t length = path != NULL ? strlen(path) : 0;
	if (length < 2 || length >= sizeof address.sun_path || strchr("/@", path[0]) == NULL) {
		return;
	}
	memcpy(address.sun_path, path, length);
	if (path[0] == '@') {
		address.sun_path[0] = '\0'; /* An abstract socket address. */
	}
	snprintf(text, sizeof text, "READY=1\nSTATUS=holds the lock %s", name);
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0) {
		return;
	}
	sendto(fd, text, strlen(text), MSG_NOSIGNAL, (struct sockaddr *)&address,
	       (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length));
	close(fd);
}

void ready_tell(const struct run *run)
{
	char name[200];
	out_escape(name, sizeof name, run->name, strlen(run->name));
	if (run->args->manner.json) {
		print_json(run);
	} else if (!run->args->manner.quiet) {
		print_text(run, name);
	}
	notify(name);
}
