/* twin_keys.c - what a real server and a simulated node are left with. */
#include "../sim/sim.h"
#include "twin.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* What is there under a name, and for how many ms; -2: it is not. */
struct seen {
	char text[SIM_PLACES * (RLK_TOKEN_LEN + 1) + 1];
	int64_t ms;
};

enum { KEY, QUEUE, QUEUE_ON, FENCE, ENDLESS, DUE, READER, SEEN = READER + TWIN_OWNERS };
static const char *const what[SEEN] = {
	"the key",	     "the queue",	    "the word that there is a queue",
	"the fencing token", "what lives for ever", "when a writer is due",
	"the first reader",  "the second reader",   "the third reader",
	"the fourth reader", "the fifth reader",
};

/* All of these. A fencing token is so many ms ahead of the clock. Of readers those count whose time
 * is not over. Planted tickets are only counted. ARGV readers. */
static const char LOOK[] =
	"local key, t = KEYS[1], redis.call('TIME')\n"
	"local now = t[1] * 1000 + math.floor(t[2] / 1000)\n"
	"local queue, endless, fence = '', '', redis.call('GET', key .. ':fence')\n"
	"local dead = 0\n"
	"for _, ticket in ipairs(redis.call('ZRANGE', key .. ':line', 0, -1)) do\n"
	"  if string.sub(ticket, 1, 2) == 'vv' then dead = dead + 1 else\n"
	"    queue = queue .. dead .. ' ' .. string.sub(ticket, 1, 32) .. ' '\n"
	"  end\n"
	"end\n"
	"queue = queue .. dead\n"
	"for _, suffix in ipairs({'', ':line', ':line:on', ':fence', ':readers'}) do\n"
	"  if redis.call('PTTL', key .. suffix) == -1 then endless = endless .. suffix .. ' ' end\n"
	"end\n"
	"local due = tonumber(redis.call('GET', key .. ':line:on'))\n"
	"local out = {redis.call('GET', key) or '', redis.call('PTTL', key),\n"
	"  queue, redis.call('PTTL', key .. ':line'), '', redis.call('PTTL', key .. ':line:on'),\n"
	"  fence and 'is' or '', fence and math.floor(fence / 1000) - now or -2, endless, -2,\n"
	"  due and (due % 1 == 0 and 'is' or 'notified') or '', due and due - now or -2}\n"
	"for _, reader in ipairs(ARGV) do\n"
	"  local ends = redis.call('ZSCORE', key .. ':readers', reader)\n"
	"  out[#out + 1] = ''\n"
	"  out[#out + 1] = ends and ends - now > 0 and ends - now or -2\n"
	"end\n"
	"return out";

/* Whatever the server compares with its clock is ARGV ms older from now on. */
static const char AGE[] =
	"for _, key in ipairs(redis.call('KEYS', '*')) do\n"
	"  local left = redis.call('PTTL', key)\n"
	"  if string.find(key, ':fence$') then\n"
	"    local older = string.format('%.0f', redis.call('GET', key) - ARGV[1] * 1000)\n"
	"    redis.call('SET', key, older, 'PX', left)\n"
	"  elseif string.find(key, ':on$') and redis.call('GET', key) ~= '' then\n"
	"    redis.call('INCRBYFLOAT', key, -ARGV[1])\n"
	"  elseif string.find(key, ':readers$') then\n"
	"    for _, reader in ipairs(redis.call('ZRANGE', key, 0, -1)) do\n"
	"      redis.call('ZINCRBY', key, -ARGV[1], reader)\n"
	"    end\n"
	"  end\n"
	"  if left >= 0 then redis.call('PEXPIRE', key, left - ARGV[1]) end\n"
	"end\n"
	"return 1";

static const char *const readers[] = {TWIN_READERS, TWIN_WAITING_READERS};

static void look_at_server(const char *name, struct seen *seen)
{
	redisReply *reply =
		server_command(twin.server, "EVAL %s 1 %s %s %s %s %s %s", LOOK, name, readers[0],
			       readers[1], readers[2], readers[3], readers[4]);

	ck_assert_uint_eq(reply->elements, (size_t)2 * SEEN);
	for (size_t i = 0; i < SEEN; i++) {
		(void)snprintf(seen[i].text, sizeof seen[i].text, "%s", reply->element[2 * i]->str);
		seen[i].ms = reply->element[2 * i + 1]->integer;
	}
	freeReplyObject(reply);
}

static int64_t left_ms(uint64_t ends_ms, uint64_t now_ms)
{
	return ends_ms > now_ms ? (int64_t)(ends_ms - now_ms) : -2;
}

static int64_t reader_left_ms(const struct sim_key *key, const char *reader, uint64_t now_ms)
{
	for (unsigned i = 0; i < key->reader_count; i++) {
		if (strncmp(key->readers[i].token, reader, key->readers[i].token_len) == 0) {
			return left_ms(key->readers[i].ends_ms, now_ms);
		}
	}
	return -2;
}

static void look_at_node(const char *name, struct seen *seen)
{
	const struct sim_key *key = sim_key_find_or_make(twin.node, name, strlen(name));
	uint64_t now_ms = sim_clock_read(&twin.node->clock) / 1000;
	char *queue = seen[QUEUE].text;
	unsigned dead = 0;

	seen[KEY].ms = left_ms(key->dies_ms, now_ms);
	if (seen[KEY].ms > 0) {
		memcpy(seen[KEY].text, key->token, key->token_len);
	}
	seen[QUEUE].ms = key->places > 0 ? left_ms(key->line_dies_ms, now_ms) : -2;
	for (unsigned i = 0; i < key->places && seen[QUEUE].ms > 0; i++) {
		if (key->line[i].gone_us != 0) {
			dead += 1 + key->line[i].copies;
		} else {
			queue += sprintf(queue, "%u %.32s ", dead, key->line[i].token);
		}
	}
	(void)sprintf(queue, "%u", dead);
	seen[QUEUE_ON].ms = left_ms(key->wait_dies_ms, now_ms);
	seen[FENCE].ms = key->fence > 0 ? (int64_t)(key->fence / 1000 - now_ms) : -2;
	(void)strcpy(seen[FENCE].text, key->fence > 0 ? "is" : "");
	seen[ENDLESS].ms = seen[DUE].ms = -2;
	if (seen[QUEUE_ON].ms > 0 && key->due_ms != 0) {
		seen[DUE] = (struct seen){.ms = (int64_t)(key->due_ms - now_ms)};
		(void)strcpy(seen[DUE].text, key->was_notified ? "notified" : "is");
	}
	for (unsigned i = 0; i < COUNT(readers); i++) {
		seen[READER + i].ms = reader_left_ms(key, readers[i], now_ms);
	}
}

bool twin_has_same_keys(const char *name)
{
	struct seen real[SEEN] = {0}, model[SEEN] = {0};

	look_at_server(name, real);
	look_at_node(name, model);
	for (size_t i = 0; i < SEEN; i++) {
		if (strcmp(real[i].text, model[i].text) != 0 ||
		    !twin_is_near(real[i].ms, model[i].ms)) {
			return twin_differs("%s of %s: the server has '%s' for %" PRId64
					    " ms, the simulated node '%s' for %" PRId64 " ms",
					    what[i], name, real[i].text, real[i].ms, model[i].text,
					    model[i].ms);
		}
	}
	return true;
}

void twin_grow_older(void)
{
	uint64_t by_us = TWIN_AGE_MS * UINT64_C(1000);

	server_do(twin.server, "EVAL %s 0 %d", AGE, TWIN_AGE_MS);
	twin_log_in(twin.login.born_us - by_us);
	twin.node->clock.base_us += by_us;
	twin.aged_us += by_us;
}

/* ---- Dead clients ---------------------------------------------------------------------------- */

/* ARGV score, count, letter, serial number, how long the queue outlives the lock. */
static const char PLANT_DEAD[] =
	"local line = KEYS[1] .. ':line'\n"
	"local life = math.max(redis.call('PTTL', KEYS[1]), 0) + ARGV[5]\n"
	"for i = 1, ARGV[2] do\n"
	"  redis.call('ZADD', line, ARGV[1], string.rep('v', 32) .. 'dddddddddddd0100' ..\n"
	"    string.format('%08x%s%07x', ARGV[4], ARGV[3], i))\n"
	"end\n"
	"redis.call('PEXPIRE', line, life)\n"
	"return redis.call('PSETEX', line .. ':on', life, '')";

void twin_plant_dead(const char *name, unsigned since_us, unsigned count, bool shared)
{
	static unsigned serial;
	struct sim_key *key = sim_key_find_or_make(twin.node, name, strlen(name));

	if (key->places < SIM_PLACES / 2 && !sim_key_has_data(key, SIM_HELPERS)) {
		server_do(twin.server, "EVAL %s 1 %s %u %u %s %u %d", PLANT_DEAD, name, since_us,
			  count, shared ? "r" : "0", serial++, RLK_LINE_LIFE_MS);
		sim_line_plant_at(twin.node, key, since_us, count, shared, SIM_START_US);
	}
}

/* ---- An application's data ------------------------------------------------------------------- */

/* The data resembles the library's as far as it can be told apart. ARGV suffix, kind. */
static const char PLANT[] =
	"local key, kind = KEYS[1] .. ARGV[1], ARGV[2] + 0\n"
	"local ends = string.format('%.0f', redis.call('TIME')[1] * 1000 + 3600000)\n"
	"if kind == 0 then\n"
	"  redis.call('RPUSH', key, 'item')\n"
	"elseif ARGV[1] == ':line:on' then\n"
	"  redis.call('SET', key, ({'yes', '', ends, ''})[kind])\n"
	"elseif ARGV[1] == ':fence' then\n"
	"  redis.call('SET', key, ({ends .. '000', '250', ends, 'wooden'})[kind])\n"
	"elseif kind == 4 then\n"
	"  redis.call('SET', key, string.rep('g', 32))\n"
	"else\n"
	"  redis.call('ZADD', key, 1, string.rep('0', 64), kind == 2 and 2 or ends, 'a reader')\n"
	"end\n"
	"if kind > 1 then redis.call('PEXPIREAT', key, ends) end\n"
	"return 1";

/* A digest of the value, and the expiry in minutes. */
static const char DESCRIBE[] = "local key = KEYS[1] .. ARGV[1]\n"
			       "return redis.sha1hex(redis.call('DUMP', key) or '') .. ' ' ..\n"
			       "  math.floor(redis.call('PTTL', key) / 60000 + 0.5)";

/* In the order of enum sim_helper. */
static const char *const suffixes[] = {":line", ":line:on", ":readers", ":fence"};
static char planted[TWIN_NAMES][COUNT(suffixes)][64];

static void describe(const char *name, const char *suffix, char text[64])
{
	redisReply *reply = server_command(twin.server, "EVAL %s 1 %s %s", DESCRIBE, name, suffix);

	(void)snprintf(text, 64, "%s", reply->str);
	freeReplyObject(reply);
}

void twin_plant_data(unsigned kind)
{
	memset(planted, 0, sizeof planted);
	for (unsigned i = 0; i < TWIN_NAMES * COUNT(suffixes); i++) {
		unsigned at = i % COUNT(suffixes);
		const char *name = twin_names[i / COUNT(suffixes)];

		if (sim_key_has_data(sim_key_find_or_make(twin.node, name, strlen(name)),
				     (enum sim_helper)(1U << at))) {
			server_do(twin.server, "EVAL %s 1 %s %s %u", PLANT, name, suffixes[at],
				  kind);
			describe(name, suffixes[at], planted[i / COUNT(suffixes)][at]);
		}
	}
}

bool twin_has_kept_data(void)
{
	for (unsigned i = 0; i < TWIN_NAMES * COUNT(suffixes); i++) {
		const char *name = twin_names[i / COUNT(suffixes)];
		const char *suffix = suffixes[i % COUNT(suffixes)];
		const char *before = planted[i / COUNT(suffixes)][i % COUNT(suffixes)];
		char after[64];

		if (before[0] == '\0') {
			continue;
		}
		describe(name, suffix, after);
		server_do(twin.server, "DEL %s%s", name, suffix);
		if (strcmp(before, after) != 0) {
			return twin_differs("the server changes the data in %s%s", name, suffix);
		}
	}
	return true;
}
