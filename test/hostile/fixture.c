/* fixture.c - open and close a client among fakes, and listen to what it says. */
#include "fixture.h"

#include <stdio.h>
#include <string.h>

struct fake *fakes[FAKES_MAX];
struct redlock_client *client;

static size_t reals, count;
static char said[1 << 16];
static size_t said_len;

/* ---- Listening ------------------------------------------------------------------------------- */

static void listen_to_trace(struct redlock_client *from, const char *line, void *data)
{
	(void)from, (void)data;
	ck_assert_str_ne(line, "");
	for (const char *at = line; *at; at++) {
		ck_assert_msg((unsigned char)*at >= ' ', "a control character in: %s", line);
	}
	if (said_len + strlen(line) + 2 < sizeof said) {
		said_len += (size_t)snprintf(said + said_len, sizeof said - said_len, "%s\n", line);
	}
}

void company_never_said(const char *secret)
{
	ck_assert_msg(secret[0] == '\0' || !strstr(said, secret), "a secret in the trace: %s",
		      said);
}

size_t company_peak(void)
{
	char line[256];
	size_t kb = 0;
	FILE *file = fopen("/proc/self/status", "r");

	while (file && fgets(line, sizeof line, file) && sscanf(line, "VmPeak: %zu", &kb) != 1) {
	}
	if (file) {
		(void)fclose(file);
	}
	return kb << 10;
}

/* ---- Life ------------------------------------------------------------------------------------ */

void company_start(void)
{
	rig_open(REALS_MAX + FAKES_MAX - 1,
		 &(struct server_options){.acl = "user app on >" PASSWORD " ~* &* +@all"});
	rig.options.trace = listen_to_trace;
	rig.options.reconnect_min_ms = 20;
	rig.options.reconnect_max_ms = 50;
}

struct redlock_client *company_client(void)
{
	struct redlock_client *made = NULL;
	const char *urls[REALS_MAX + FAKES_MAX];
	char of_fakes[FAKES_MAX][64];
	struct redlock_error error;

	for (size_t i = 0; i < reals; i++) {
		urls[i] = rig.urls[i];
	}
	for (size_t i = 0; i < count; i++) {
		(void)snprintf(of_fakes[i], sizeof of_fakes[i],
			       "redis://app:" PASSWORD "@127.0.0.1:%u", fakes[i]->port);
		urls[reals + i] = of_fakes[i];
	}
	ck_assert_int_eq(
		redlock_client_new(&made, &rig.loop, urls, reals + count, &rig.options, &error),
		REDLOCK_OK);
	return made;
}

void company_open(size_t real_nodes, size_t fake_nodes, const struct fake_cue *cue)
{
	reals = real_nodes;
	count = fake_nodes;
	for (size_t i = 0; i < count; i++) {
		fakes[i] = fake_new(&rig.servers.at[reals + i], cue);
	}
	client = company_client();
}

void company_up(size_t real_nodes, size_t fake_nodes, const struct fake_cue *cue)
{
	company_open(real_nodes, fake_nodes, cue);
	rig_wait_up(client, real_nodes + fake_nodes);
}

void company_end(void)
{
	if (client) {
		close_sync(&rig.loop, client);
	}
	client = NULL;
	for (size_t i = 0; i < FAKES_MAX; i++) {
		if (fakes[i]) {
			company_never_said(fakes[i]->token);
			fake_free(fakes[i]);
		}
		fakes[i] = NULL;
	}
	company_never_said(PASSWORD);
	said_len = 0;
	said[0] = '\0';
}

void company_close(void)
{
	company_end();
	rig_close();
}

struct hearing {
	enum fake_at at;
	unsigned times;
};

static bool has_heard(void *data)
{
	const struct hearing *hearing = data;

	return fakes[0]->heard[hearing->at] >= hearing->times;
}

void company_until_heard(enum fake_at at, unsigned times)
{
	loop_until(&rig.loop, has_heard, &(struct hearing){at, times}, "it is asked so often");
}
