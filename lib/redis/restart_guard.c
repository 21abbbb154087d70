/* restart_guard.c - what the enrol script does, in steps, for users who may not run it.
 *
 *   TIME                          the server's clock
 *   SET incarnation ? IFEQ ? GET  reads the key: its value is never "?", so nothing is set
 *   SET incarnation new NX        if there was no key
 *   SET incarnation new IFEQ old  if the value has to change
 *
 * If another client has written the key in between, the steps are repeated. That is as good as one
 * atomic step. The time comes from the process that will vote, so it is later than all that this
 * process may have forgotten; and the write replaces only the value that was read. A server without
 * IFEQ refuses the first SET, and is left as it was. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "link.h"

#define LOOKS_MAX 5
#define NOBODY "?"

static bool is_synced(const struct rlk_link *link)
{
	return rlk_facts_durable(link);
}

/* End the log-in as after the script, but note that this server gets no scripts. */
static void end(struct rlk_link *link, uint64_t born_us)
{
	link->login.excluded = NULL;
	link->wire_node.native = true;
	rlk_enrol_end(link, born_us, link->login.node_now_us);
}

/* The server cannot be used without scripts either. */
static void give_up(struct rlk_link *link)
{
	rlk_enrol_end(link, 0, 0);
}

/* ---- What is there --------------------------------------------------------------------------- */

struct incarnation {
	size_t run_len; /* Of the run_id, with which it begins. */
	uint64_t born_us;
	bool synced;
};

/* <run_id>:<born>:<synced>. */
static bool read_incarnation(const char *text, struct incarnation *was)
{
	size_t len = strlen(text), at = len, digits;

	if (len < 4 || text[len - 2] != ':' || text[len - 1] < '0' || text[len - 1] > '9') {
		return false;
	}
	was->synced = text[len - 1] == '1';
	at = len - 2;
	for (digits = 0; at > 0 && text[at - 1] >= '0' && text[at - 1] <= '9'; digits++) {
		at--;
	}
	if (digits == 0 || digits > 16 || at == 0 || text[at - 1] != ':') {
		return false;
	}
	was->born_us = strtoull(text + at, NULL, 10);
	was->run_len = at - 1;
	return was->born_us != 0 && was->born_us < RLK_WIRE_NUMBER_END;
}

/* Find born, as the script does. True: the key can stay as it is. */
static bool judge(const struct rlk_link *link, uint64_t *born_us)
{
	const struct rlk_login *login = &link->login;
	struct incarnation was;
	bool same, future;

	*born_us = login->node_now_us;
	if (!login->found || !read_incarnation(login->was, &was)) {
		return false;
	}
	future = was.born_us > login->node_now_us; /* The clock was ahead: it counts as now. */
	same = was.run_len == strlen(login->run_id) &&
	       memcmp(login->was, login->run_id, was.run_len) == 0;
	if (!future && (same || (was.synced && is_synced(link) && rlk_facts_loaded_all(link)))) {
		*born_us = was.born_us;
	}
	if (login->run_id[0] == '\0') { /* The process is unknown: leave the key alone. */
		*born_us = future ? login->node_now_us : was.born_us;
		return true;
	}
	return same && !future && was.synced == is_synced(link);
}

/* ---- The steps ------------------------------------------------------------------------------- */

static void on_written(redisAsyncContext *ac, void *r, void *data)
{
	const redisReply *reply = r;
	struct rlk_link *link = rlk_link_answered(ac, reply);
	uint64_t born_us;

	(void)data;
	if (link == NULL) {
		return;
	}
	if (reply->type == REDIS_REPLY_ERROR) {
		rlk_link_refused(link, reply);
	} else if (reply->type == REDIS_REPLY_STATUS) {
		judge(link, &born_us);
		end(link, born_us);
	} else if (reply->type == REDIS_REPLY_NIL && link->login.looks < LOOKS_MAX) {
		rlk_enrol_native(link);
	} else {
		rlk_link_fail(link, "unexpected reply to SET at log-in");
	}
}

static void write_it(struct rlk_link *link, uint64_t born_us)
{
	const struct rlk_login *login = &link->login;
	const char *key = link->all->incarnation_key;
	char now[RLK_INCARNATION_MAX];

	snprintf(now, sizeof now, "%s:%" PRIu64 ":%d", login->run_id, born_us, is_synced(link));
	if (login->found) {
		rlk_link_ask(link, on_written, 5,
			     (const char *[]){"SET", key, now, "IFEQ", login->was}, NULL);
	} else {
		rlk_link_ask(link, on_written, 4, (const char *[]){"SET", key, now, "NX"}, NULL);
	}
}

static void note_found(struct rlk_link *link, const redisReply *reply)
{
	struct rlk_login *login = &link->login;
	const struct rlk_config *config = &link->all->cluster->config;
	uint64_t born_us;

	login->found = reply->type == REDIS_REPLY_STRING;
	if (login->found) {
		snprintf(login->was, sizeof login->was, "%s", reply->str);
		if (strlen(login->was) != (size_t)reply->len) {
			rlk_link_fail(link, "the key redlock:incarnation has an invalid value");
			return;
		}
	}
	if (login->node_now_us == 0) { /* No right to TIME. */
		if (config->guard && !config->durable) {
			give_up(link);
		} else {
			end(link, 0);
		}
	} else if (judge(link, &born_us)) {
		end(link, born_us);
	} else {
		write_it(link, born_us);
	}
}

static void on_found(redisAsyncContext *ac, void *r, void *data)
{
	const redisReply *reply = r;
	struct rlk_link *link = rlk_link_answered(ac, reply);

	(void)data;
	if (link == NULL) {
		return;
	}
	if (reply->type == REDIS_REPLY_STRING || reply->type == REDIS_REPLY_NIL) {
		note_found(link, reply);
	} else if (reply->type != REDIS_REPLY_ERROR) {
		rlk_link_fail(link, "unexpected reply to SET");
	} else if (strstr(reply->str, "syntax error") != NULL || rlk_rights_forbid(reply->str)) {
		give_up(link);
	} else {
		rlk_link_refused(link, reply);
	}
}

static void on_time(redisAsyncContext *ac, void *r, void *data)
{
	const redisReply *reply = r;
	struct rlk_link *link = rlk_link_answered(ac, reply);
	uint64_t s, us;

	(void)data;
	if (link == NULL) {
		return;
	}
	if (reply->type == REDIS_REPLY_ARRAY && reply->elements == 2 &&
	    rlk_wire_number(reply->element[0], &s) && rlk_wire_number(reply->element[1], &us) &&
	    s > 0 && s < RLK_WIRE_NUMBER_END / 1000000 - 1 && us < 1000000) {
		link->login.node_now_us = s * 1000000 + us;
	} else if (reply->type != REDIS_REPLY_ERROR) {
		rlk_link_fail(link, "unexpected reply to TIME");
	} else if (!rlk_rights_forbid(reply->str)) {
		rlk_link_refused(link, reply);
	}
}

void rlk_enrol_native(struct rlk_link *link)
{
	const char *key = link->all->incarnation_key;

	link->login.looks++;
	link->login.node_now_us = 0;
	rlk_link_ask(link, on_time, 1, (const char *[]){"TIME"}, NULL);
	rlk_link_ask(link, on_found, 6, (const char *[]){"SET", key, NOBODY, "IFEQ", NOBODY, "GET"},
		     NULL);
}
