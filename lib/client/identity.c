/* identity.c - writes and parses the connection names and token fields that identify a client.
 *
 * A name such as
 *
 *   libredlock/host=web1/pid=4711/user=bob/for=report.sh/id=ghijklmnop
 *
 * may contain only printable ASCII without spaces, so everything else is percent-encoded. The
 * option client_name comes first and may contain anything. If two parts have the same key, the last
 * one therefore wins. */
#include "identity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../config/settings.h"
#include "../parse/percent.h"
#include "client.h"
#include "memory.h"

#define ID "/id="
#define ID_LEN (sizeof ID - 1)
/* An upper bound for the size of the name, excluding client_name. */
#define PARTS_MAX                                                                                  \
	(3 * (RLK_TOLD_HOST_MAX + RLK_TOLD_USER_MAX + RLK_TOLD_PURPOSE_MAX) + RLK_MARK_LEN + 64)
#define CLOCK_SKEW_S 60

/* ---- This client ----------------------------------------------------------------------------- */

/* Read /etc/passwd directly: the system's functions may ask a directory server, and block. */
static void find_user(char user[RLK_TOLD_USER_MAX + 1])
{
	char line[512], name[RLK_TOLD_USER_MAX + 1];
	unsigned long uid = (unsigned long)geteuid(), listed;
	/* On Windows, any user could have created that file. */
	FILE *file = rlk_is_windows() ? NULL : fopen("/etc/passwd", "re");

	snprintf(user, RLK_TOLD_USER_MAX + 1, "%lu", uid);
	while (file != NULL && fgets(line, sizeof line, file) != NULL) {
		if (sscanf(line, "%32[^:]:%*[^:]:%lu:", name, &listed) == 2 && listed == uid) {
			snprintf(user, RLK_TOLD_USER_MAX + 1, "%s", name);
			break;
		}
	}
	if (file != NULL) {
		fclose(file);
	}
}

static void find_program(char program[RLK_TOLD_PURPOSE_MAX + 1])
{
	char path[1024];
	size_t size = sizeof path;
	const char *slash;

	if (uv_exepath(path, &size) != 0) {
		program[0] = '\0';
		return;
	}
	slash = strrchr(path, '/');
	snprintf(program, RLK_TOLD_PURPOSE_MAX + 1, "%.*s", RLK_TOLD_PURPOSE_MAX,
		 slash != NULL ? slash + 1 : path);
}

/* Write "/key=text" at @at, and return its end. */
static char *add_part(char *at, const char *key, const char *text, size_t max_len)
{
	at += sprintf(at, "/%s=", key);
	return rlk_percent_write(at, text, max_len, "-_.:@+,");
}

/* The last letters are the lowest bits. */
static void write_letters(char *letters, int count, uint64_t number)
{
	while (count-- > 0) {
		letters[count] = RLK_TOKEN_LETTERS[number & 15];
		number >>= 4;
	}
}

void rlk_mark_write(char mark[RLK_MARK_LEN], uint64_t random)
{
	write_letters(mark, RLK_MARK_LEN, random);
}

char *rlk_identity_write(struct redlock_client *client)
{
	const struct redlock_options *options = &client->options;
	const char *purpose = options->purpose;
	char host[256] = "", user[RLK_TOLD_USER_MAX + 1], program[RLK_TOLD_PURPOSE_MAX + 1],
	     pid[24];
	size_t size = sizeof host;
	char *name = rlk_calloc(client, strlen(options->client_name) + PARTS_MAX), *at;

	if (name == NULL) {
		return NULL;
	}
	(void)uv_os_gethostname(host, &size);
	find_user(user);
	find_program(program);
	snprintf(pid, sizeof pid, "%ld", (long)getpid());
	at = name + sprintf(name, "%s", options->client_name);
	at = add_part(at, "host", host, RLK_TOLD_HOST_MAX);
	at = add_part(at, "pid", pid, sizeof pid);
	at = add_part(at, "user", user, RLK_TOLD_USER_MAX);
	at = add_part(at, "for", purpose != NULL ? purpose : program, RLK_TOLD_PURPOSE_MAX);
	sprintf(at, ID "%.*s", RLK_MARK_LEN, client->tokens.head);
	return name;
}

/* ---- The time in a token --------------------------------------------------------------------- */

void rlk_asked_write(char letters[RLK_ASKED_LEN], uint64_t seconds)
{
	write_letters(letters, RLK_ASKED_LEN, seconds);
}

uint64_t rlk_asked_read(const char letters[RLK_ASKED_LEN], uint64_t now_s)
{
	uint64_t span = UINT64_C(1) << (4 * RLK_ASKED_LEN), low = 0, ago;
	int i;

	for (i = 0; i < RLK_ASKED_LEN; i++) {
		low = low << 4 | (uint64_t)(letters[i] - RLK_TOKEN_LETTERS[0]);
	}
	ago = (now_s - low) % span;
	/* The other client's clock may be slightly ahead of ours. */
	return ago > span - CLOCK_SKEW_S ? now_s : now_s - ago;
}

/* ---- Other clients --------------------------------------------------------------------------- */

/* In each line, the name follows " name=" and ends at the next space. */
const char *rlk_identity_next(const char **text, const char **mark)
{
	static const char before[] = " name=";
	const char *at, *name, *end;

	while ((at = strstr(*text, before)) != NULL) {
		name = at + sizeof before - 1;
		end = name + strcspn(name, " \n");
		*text = end;
		if (end - name > (ptrdiff_t)(ID_LEN + RLK_MARK_LEN) &&
		    memcmp(end - RLK_MARK_LEN - ID_LEN, ID, ID_LEN) == 0 &&
		    strspn(end - RLK_MARK_LEN, RLK_TOKEN_LETTERS) == RLK_MARK_LEN) {
			*mark = end - RLK_MARK_LEN;
			return name;
		}
	}
	return NULL;
}

/* Returns the start of the part that ends at @end, just after its '/', or NULL if there is none. */
static const char *part_before(const char *name, const char *end)
{
	while (end > name && end[-1] != '/') {
		end--;
	}
	return end > name ? end : NULL;
}

static void read_part(const char *part, const char *end, struct rlk_identity *identity)
{
	char pid[24];

	if (strncmp(part, "host=", 5) == 0 && identity->host[0] == '\0') {
		rlk_percent_read(part + 5, end, identity->host, sizeof identity->host);
	} else if (strncmp(part, "user=", 5) == 0 && identity->user[0] == '\0') {
		rlk_percent_read(part + 5, end, identity->user, sizeof identity->user);
	} else if (strncmp(part, "for=", 4) == 0 && identity->purpose[0] == '\0') {
		rlk_percent_read(part + 4, end, identity->purpose, sizeof identity->purpose);
	} else if (strncmp(part, "pid=", 4) == 0 && identity->pid == 0) {
		rlk_percent_read(part + 4, end, pid, sizeof pid);
		identity->pid = (uint32_t)strtoul(pid, NULL, 10);
	}
}

void rlk_identity_read(const char *name, const char *mark, struct rlk_identity *identity)
{
	const char *end = mark - ID_LEN, *part;

	memset(identity, 0, sizeof *identity);
	/* Parse backward, and keep the first value that is found for each key. */
	while ((part = part_before(name, end)) != NULL) {
		read_part(part, end, identity);
		end = part - 1;
	}
}
