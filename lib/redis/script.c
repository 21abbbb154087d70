/* script.c - the Lua scripts that the servers run; script.h explains their words and reasons.
 *
 * Each script is one atomic step on one server. A test checks the digests against the texts. */
#include "script.h"

#include <redlock/redlock.h>

#include "../text/other_type.h"
#include "restart_guard_lua.h"

/* Pass @key on to the first waiting client that is subscribed, then run @heir. PUBLISH also counts
 * subscribers of patterns, such as monitoring tools. WATCHERS counts those alone, on a channel that
 * no client has: if both counts are equal, the waiting client is gone. */
#define WATCHERS "redis.pcall('PUBLISH', 'redlock:wake:000000000000', '')"
#define PASS_ON(key, heir)                                                                         \
	"for _ = 1, 128 do\n"                                                                      \
	"  local t = redis.pcall('ZPOPMIN', line)[1]\n"                                            \
	"  if not t then break end\n"                                                              \
	"  local n = t == ARGV[1] or redis.pcall('PUBLISH', 'redlock:wake:' .. "                   \
	"string.sub(t, 33, 44), 'y' .. string.sub(t, 49))\n"                                       \
	"  if (n == true or type(n) == 'number' and n > 0 and n ~= " WATCHERS ")\n"                \
	"      and not redis.pcall('PSETEX', " key ", "                                            \
	"tonumber(string.sub(t, 45, 48)), string.sub(t, 1, 32)).err then\n"                        \
	"    for i, s in ipairs(redis.pcall('ZRANGE', line, 0, 1)) do\n"                           \
	"      redis.pcall('PUBLISH', 'redlock:wake:' .. string.sub(s, 33, 44), "                  \
	"'n' .. string.sub(s, 49) .. i * string.sub(t, 45, 48))\n"                                 \
	"    end\n"                                                                                \
	"    " heir "\n"                                                                           \
	"  end\n"                                                                                  \
	"end\n"

/* Finish a release. n is the result of the DEL of the lock and its marker: 2 or an error, or false
 * if the key has another token. Sets done to 2 if the key was passed on, and to 1 if deleted. */
/* clang-format off */
#define GIVE_UP(heir_key)                                                                           \
	"if n == 2 then\n"                                                                         \
	"done = 1\n"                                                                               \
	PASS_ON(heir_key, "done = 2 break")                                                        \
	"elseif n then\n"                                                                          \
	"  done = redis.call('DEL', key)\n"                                                        \
	"end\n"                                                                                    \
	"local life = redis.pcall('PTTL', line)\n"                                                 \
	"if life == -2 then\n"                                                                     \
	"  redis.pcall('DEL', key .. ':line:on')\n"                                                \
	"elseif type(life) == 'number' and life > 0 then\n"                                        \
	"  redis.pcall('PSETEX', key .. ':line:on', life, '')\n"                                   \
	"end\n"

/* For node_may_change: fail with CHANGED unless run_id, born and the replication id are as at the
 * log-in. The key is not enough: a server that was a replica has another server's copy of it. */
#define CHECK(key, server) \
	"local run, since, id = string.match(" server ", '^([^:]*):(%d+):?(.*)$')\n" \
	"if string.match(redis.call('GET', " key ") or '', '^(.*):') ~= run .. ':' .. since\n" \
	"    or not string.find(redis.call('INFO', 'server'), run, 1, true)\n" \
	"    or not string.find(redis.call('INFO', 'replication'), id, 1, true) then\n" \
	"  return redis.error_reply('CHANGED another server answers here')\n" \
	"end\n"

/* For readers: now, in ms; and let the lock and the set of readers expire with the last reader. The
 * score is formatted anew, since a server may write a round number with an exponent. */
#define NOW \
	"local t = redis.call('TIME')\n" \
	"local now = t[1] * 1000 + math.floor(t[2] / 1000)\n"
#define UNTIL_LAST \
	"local last = redis.call('ZRANGE', set, -1, -1, 'WITHSCORES')[2]\n" \
	"if last then\n" \
	"  last = string.format('%.0f', last + 0)\n" \
	"  redis.call('PEXPIREAT', key, last)\n" \
	"  redis.call('PEXPIREAT', set, last)\n" \
	"end\n"

/* Defines owner_of(key), which returns what GET does, errors included. For a key of another type
 * that expires, it returns RLK_OWNER_OTHER_TYPE and the type, or '' if the user may not see that.
 * The permission is checked first, as in restart_guard_lua.h. */
#define OWNER_OF \
	"local function owner_of(key)\n" \
	"  local owner, may = redis.pcall('GET', key), redis.acl_check_cmd\n" \
	"  if type(owner) ~= 'table' or not string.find(owner.err, 'WRONGTYPE', 1, true)\n" \
	"    or redis.call('PTTL', key) < 0 then return owner end\n" \
	"  may = not may or select(2, pcall(may, 'TYPE', key)) == true\n" \
	"  return '" RLK_OWNER_OTHER_TYPE "', may and redis.pcall('TYPE', key).ok or ''\n" \
	"end\n"

const struct rlk_script rlk_scripts[RLK_SCRIPTS] = {
	/* Delete the key or pass it on, if it has this token. With a ticket, leave the queue too.
	 * KEYS lock. ARGV token [, ticket].
	 * Answers 1: deleted; 2: passed on; 0: the key does not have this token; -1: no key, and no
	 * ticket was given. */
	[RLK_SCRIPT_RELEASE] = {
		"local key = KEYS[1]\n"
		"local owner = redis.call('GET', key)\n"
		"local n = owner == ARGV[1] and redis.pcall('DEL', key, key .. ':line:on')\n"
		"if n == 1 then return 1 end\n"
		"if not n and not ARGV[2] then return owner and 0 or -1 end\n"
		"local line, done = key .. ':line', 0\n"
		"if ARGV[2] then redis.pcall('ZREM', line, ARGV[2]) end\n"
		GIVE_UP("KEYS[1]")
		"return done",
		"392cfaea54482b8b5bd28ed4636b455e17b76933",
	},
	/* Extend the key if it has this token; with a fence ttl, extend the fence key too.
	 * KEYS lock [, fence] [, incarnation].
	 * ARGV token, ttl ms [, fence ttl ms or 0 [, run_id:born:replication id]].
	 * Answers 1: extended; 0: another owner; -1: no key; error CHANGED: another server. */
	[RLK_SCRIPT_EXTEND] = {
		"if ARGV[4] then\n"
		CHECK("KEYS[#KEYS]", "ARGV[4]")
		"end\n"
		"local owner = redis.call('GET', KEYS[1])\n"
		"if not owner then return -1 end\n"
		"if owner ~= ARGV[1] then return 0 end\n"
		"if redis.call('PTTL', KEYS[1]) < tonumber(ARGV[2]) then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end\n"
		"if ARGV[3] and ARGV[3] ~= '0' then redis.call('PEXPIRE', KEYS[2], ARGV[3]) end\n"
		"return 1",
		"252c90c30a9d74543e91a27d5ea561887425920e",
	},
	/* Set the key if it is free or has this token, and if the fencing token T is above the
	 * floor; then store T. To advance is to get a new T for a key that has this token.
	 * KEYS lock, fence [, incarnation].
	 * ARGV token, ttl ms, T (us), born (us), delta (us), fence ttl ms, '0' to acquire or '1' to
	 * repair or '2' to advance [, run_id:born:replication id].
	 * Answers {1, ''}: granted; {0, pttl}: held; {-1, bound}: T is too low; {-2, now}: T is too
	 * far ahead; {-3, ''}: born is 0; {-4, ''}: no key to advance; error CHANGED. */
	[RLK_SCRIPT_FENCED] = {
		"if KEYS[3] then\n"
		CHECK("KEYS[3]", "ARGV[8]")
		"end\n"
		"if ARGV[4] == '0' then return {-3, ''} end\n"
		"local t = redis.call('TIME')\n"
		"local now = t[1] * 1000000 + t[2]\n"
		"local owner = redis.call('GET', KEYS[1])\n"
		"if owner and owner ~= ARGV[1] then return {0, tostring(redis.call('PTTL', KEYS[1]))} end\n"
		"local T, delta = tonumber(ARGV[3]), tonumber(ARGV[5])\n"
		"local repair, advance = ARGV[7] == '1', ARGV[7] == '2'\n"
		"if advance and not owner then return {-4, ''} end\n"
		"local known = tonumber(redis.call('GET', KEYS[2]) or '0')\n"
		"local floor = math.max(known, tonumber(ARGV[4]) + delta)\n"
		"if known == 0 then floor = math.max(floor, now + delta - tonumber(ARGV[6]) * 1000) end\n"
		"if repair then\n"
		"  if T < known then return {-1, string.format('%.0f', known)} end\n"
		"else\n"
		"  floor = math.max(floor, now - delta)\n"
		"  if T <= floor then return {-1, string.format('%.0f', math.max(floor, now))} end\n"
		"  if T > now + delta and T ~= known + 1 then return {-2, string.format('%.0f', now)} end\n"
		"end\n"
		"if not owner then\n"
		"  redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])\n"
		"elseif redis.call('PTTL', KEYS[1]) < tonumber(ARGV[2]) then\n"
		"  redis.call('PEXPIRE', KEYS[1], ARGV[2])\n"
		"end\n"
		"redis.call('SET', KEYS[2], T < floor and string.format('%.0f', floor) or ARGV[3], 'PX', ARGV[6])\n"
		"return {1, ''}",
		"b5456dd4ff5e9b48c52af078a78df512ec991803",
	},
	/* Set the key if it is free or has this token, and if the server is that of the log-in.
	 * KEYS lock, incarnation. ARGV token, ttl ms, run_id:born:replication id.
	 * Answers {1, ''}: granted; {0, pttl}: held; error CHANGED: another server. */
	[RLK_SCRIPT_CHECKED] = {
		CHECK("KEYS[2]", "ARGV[3]")
		"if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return {1, ''} end\n"
		"if redis.call('GET', KEYS[1]) ~= ARGV[1] then return {0, tostring(redis.call('PTTL', KEYS[1]))} end\n"
		"if redis.call('PTTL', KEYS[1]) < tonumber(ARGV[2]) then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end\n"
		"return {1, ''}",
		"b1abe10a364192f22a3eb5c12013dd865638422d",
	},
	/* At log-in: since when has the server kept its data? restart_guard_lua.h has the details.
	 * KEYS incarnation. ARGV run_id, synced, loaded, promotion, life [, used, client, common].
	 * Answers {born (us), server time (us), life [, came (us), lines of other clients]
	 * [, history]}. */
	[RLK_SCRIPT_ENROL] = {
		RLK_TEXT_CLOCK RLK_TEXT_CLIENTS("ARGV[6]", "ARGV[7]", "ARGV[8]")
		RLK_TEXT_JUDGE RLK_TEXT_HISTORY RLK_TEXT_REMEMBER,
		"5e74b205054f638d7f491d1d9b9fee221eb791e8",
	},
	/* Refresh this client's line of settings, and read those of other clients: see
	 * mismatch_rules.h.
	 * KEYS incarnation. ARGV used, client, common. Answers {server time (us), came, lines}. */
	[RLK_SCRIPT_CLIENTS] = {
		RLK_TEXT_CLOCK RLK_TEXT_CLIENTS("ARGV[1]", "ARGV[2]", "ARGV[3]")
		"return {shown, came, others}",
		"87beeec59afb8666290a2b6545a963fed0feaa0e",
	},
	/* Look at a lock. KEYS lock, queue.
	 * Answers {the first 256 bytes of the owner token, or nil; pttl; the number of waiting
	 * clients, at most 1000, or -1 if the user has no right to the queue [; the type, as
	 * OWNER_OF has it]}. A GET that has failed is repeated, so that the error names its line. */
	[RLK_SCRIPT_INSPECT] = {
		OWNER_OF
		"local owner, kind = owner_of(KEYS[1])\n"
		"if type(owner) == 'table' then owner = redis.call('GET', KEYS[1]) end\n"
		"local line = redis.pcall('ZRANGE', KEYS[2], 0, 999)\n"
		"local call = redis.pcall('PUBLISH', 'redlock:wake:', '')\n"
		"return {owner and string.sub(owner, 1, 256), redis.call('PTTL', KEYS[1]),\n"
		"  (line.err or type(call) ~= 'number') and -1 or #line, kind}",
		"ae6564a98250a3a7ddeed27be365467cc5c98037",
	},
	/* List the clients that hold the resource or wait for it. Of the queues of the lock and the
	 * permits the longest counts, since a client that waits for a permit waits in each.
	 * KEYS lock. ARGV the length of what the key format has behind the name. Answers lines:
	 *   h 0 <ms left> <digest> <head>      the holder of the lock
	 *   r 0 <ms left> <digest> <head>      a reader; at most 100 lines
	 *   p <i> <ms left> <digest> <head>    the holder of permit i of the semaphore
	 *   w 0 <since, us> <digest> <head>    a client in the queue; at most 100 lines
	 *   n <readers> <waiting clients>      the totals; always the last line
	 * No token is shown whole. The digest, 8 digits of its SHA-1, tells two leases apart. The
	 * head is its first 16 letters (identity.h); of a foreign token, half of it, at most 8. */
	[RLK_SCRIPT_HOLDERS] = {
		OWNER_OF
		"local out, queue, readers = {}, {}, 0\n"
		"local function tell(kind, number, ms, token)\n"
		"  local ours = #token == 32 and not string.find(token, '[^g-v]')\n"
		"  local head = string.sub(token, 1, ours and 16 or math.min(8, math.floor(#token / 2)))\n"
		"  out[#out + 1] = string.format('%s %d %.0f %s %s', kind, number, ms,\n"
		"    string.sub(redis.sha1hex(token), 1, 8), (string.gsub(head, '[^!-~]', '?')))\n"
		"end\n"
		"local function look(kind, number, key)\n"
		"  local owner = owner_of(key)\n"
		"  if type(owner) ~= 'string' then return owner end\n"
		"  local line = redis.pcall('ZRANGE', key .. ':line', 0, 999, 'WITHSCORES')\n"
		"  if not line.err and #line > #queue then queue = line end\n"
		"  if owner ~= '" REDLOCK_OWNER_READERS "' then tell(kind, number, redis.call('PTTL', key), owner) end\n"
		"  return owner\n"
		"end\n"
		"local key = KEYS[1]\n"
		"local owner = look('h', 0, key)\n"
		"if type(owner) == 'table' then return owner end\n"
		"if owner == '" REDLOCK_OWNER_READERS "' then\n"
		NOW
		"  local set = redis.call('ZRANGE', key .. ':readers', 0, 999, 'WITHSCORES')\n"
		"  for i = 1, #set, 2 do\n"
		"    if set[i + 1] - now > 0 then\n"
		"      readers = readers + 1\n"
		"      if readers <= 100 then tell('r', 0, set[i + 1] - now, set[i]) end\n"
		"    end\n"
		"  end\n"
		"end\n"
		"local at = #key - ARGV[1]\n"
		"for i = 0, 63 do look('p', i, string.sub(key, 1, at) .. '#' .. i .. string.sub(key, at + 1)) end\n"
		"for i = 1, math.min(#queue, 200), 2 do tell('w', 0, queue[i + 1], string.sub(queue[i], 1, 32)) end\n"
		"out[#out + 1] = string.format('n %d %d', readers, #queue / 2)\n"
		"return table.concat(out, '\\n')",
		"7de45c6dd70f1b6cf276720a831b393d5d1289b3",
	},
	/* Join the queue. If the key is free, pass it on to the first waiting client.
	 * KEYS lock, queue. ARGV ticket, since (us), ms by which the queue outlives the key.
	 * Answers {1, ''}: reserved for this client; {0, 'pttl position foreign'}: it waits.
	 * foreign is 1 if the release may notify no client: the owner is neither readers nor 32
	 * letters from g to v, or the key has another type (then the client has not joined). */
	[RLK_SCRIPT_JOIN] = {
		"local line = KEYS[2]\n"
		"local owner = redis.pcall('GET', KEYS[1])\n"
		"if type(owner) == 'table' then return string.find(owner.err, 'WRONGTYPE', 1, true) and {0, '-1 0 1'} or owner end\n"
		"local left = redis.call('PTTL', KEYS[1])\n"
		"local life = math.max(redis.call('PTTL', line), math.max(left, 0) + ARGV[3])\n"
		"redis.call('PSETEX', KEYS[1] .. ':line:on', life, '')\n"
		"redis.call('ZADD', line, ARGV[2], ARGV[1])\n"
		"redis.call('PEXPIRE', line, life)\n"
		"if not owner then\n"
		PASS_ON("KEYS[1]", "owner, left = string.sub(t, 1, 32), string.sub(t, 45, 48) + 0 break")
		"end\n"
		"if owner == string.sub(ARGV[1], 1, 32) then\n"
		"  redis.call('ZREM', line, ARGV[1])\n"
		"  return {1, ''}\n"
		"end\n"
		"local foreign = owner and owner ~= '" REDLOCK_OWNER_READERS "' and (#owner ~= 32 or string.find(owner, '[^g-v]')) and 1 or 0\n"
		"return {0, string.format('%.0f ', left) .. (redis.call('ZRANK', line, ARGV[1]) or 0) .. ' ' .. foreign}",
		"e8c12887319596723d95dddc56fb08103be9f709",
	},
	/* Set the key for the whole ttl, if it is free or reserved for this token.
	 * KEYS lock, queue. ARGV token, ttl ms, ticket.
	 * Answers {1, ''}: granted; {0, pttl}: held. */
	[RLK_SCRIPT_CONFIRM] = {
		"local owner = redis.call('GET', KEYS[1])\n"
		"if owner and owner ~= ARGV[1] then return {0, tostring(redis.call('PTTL', KEYS[1]))} end\n"
		"if not owner then\n"
		"  redis.call('PSETEX', KEYS[1], ARGV[2], ARGV[1])\n"
		"  redis.pcall('ZREM', KEYS[2], ARGV[3])\n"
		"elseif redis.call('PTTL', KEYS[1]) < tonumber(ARGV[2]) then\n"
		"  redis.call('PEXPIRE', KEYS[1], ARGV[2])\n"
		"end\n"
		"return {1, ''}",
		"2a96d8550c04bdab9bcbf086da6b34def39de8dc",
	},
	/* Set all keys or none. Each must be free, or in a repair may have this token.
	 * KEYS locks. ARGV token, ttl ms, '0' to acquire or '1' to repair.
	 * Answers {1, ''}: granted; {0, pttl}: held, with the longest pttl of the held keys. */
	[RLK_SCRIPT_TAKE_ALL] = {
		"local left\n"
		"for _, key in ipairs(KEYS) do\n"
		"  local ms = redis.call('PTTL', key)\n"
		"  if ms ~= -2 and (ARGV[3] == '0' or redis.call('GET', key) ~= ARGV[1]) then\n"
		"    left = (ms < 0 or left == -1) and -1 or math.max(left or 0, ms)\n"
		"  end\n"
		"end\n"
		"if left then return {0, string.format('%.0f', left)} end\n"
		"for _, key in ipairs(KEYS) do\n"
		"  if redis.call('PTTL', key) < tonumber(ARGV[2]) then redis.call('SET', key, ARGV[1], 'PX', ARGV[2]) end\n"
		"end\n"
		"return {1, ''}",
		"2bd9ee7c72f8f95dde65bdedf66606b1c34ded84",
	},
	/* Extend all keys if all have this token. KEYS locks. ARGV token, ttl ms.
	 * Answers 1: extended; 0: one key has another owner; -1: one key is missing. */
	[RLK_SCRIPT_EXTEND_ALL] = {
		"local all = true\n"
		"for _, key in ipairs(KEYS) do\n"
		"  local owner = redis.call('GET', key)\n"
		"  if owner and owner ~= ARGV[1] then return 0 end\n"
		"  all = all and owner\n"
		"end\n"
		"if not all then return -1 end\n"
		"for _, key in ipairs(KEYS) do\n"
		"  if redis.call('PTTL', key) < tonumber(ARGV[2]) then redis.call('PEXPIRE', key, ARGV[2]) end\n"
		"end\n"
		"return 1",
		"b97f33138464c78e6a1ce8c16f24e789f40a1b26",
	},
	/* Delete each key that has this token, or pass it on to its own queue. An error at one key
	 * is returned after the others are released.
	 * KEYS locks. ARGV token.
	 * Answers 1: all deleted; 2: all released, some passed on; 0: some have another owner;
	 * else -1: some are missing. */
	[RLK_SCRIPT_RELEASE_ALL] = {
		"local answer, fault = 1, nil\n"
		"for _, key in ipairs(KEYS) do\n"
		"local owner = redis.pcall('GET', key)\n"
		"if type(owner) == 'table' and not string.find(owner.err, 'WRONGTYPE', 1, true) then fault = owner end\n"
		"local n = owner == ARGV[1] and redis.pcall('DEL', key, key .. ':line:on')\n"
		"if not n and answer ~= 0 then answer = owner and 0 or -1 end\n"
		"if n and n ~= 1 then\n"
		"local line, done = key .. ':line', 0\n"
		GIVE_UP("key")
		"if done == 2 and answer == 1 then answer = 2 end\n"
		"end\n"
		"end\n"
		"return fault or answer",
		"511708e3070649d3835942629178db0b0c445881",
	},
	/* Add a reader, unless a writer holds the lock or waits for it.
	 * KEYS lock, readers. ARGV token, ttl ms, '0' to acquire or '1' to repair.
	 * Answers {1, ''}: granted; {0, pttl}: refused. */
	[RLK_SCRIPT_SHARE] = {
		"local key, set, line = KEYS[1], KEYS[2], KEYS[1] .. ':line'\n"
		"local owner = redis.call('GET', key)\n"
		"local left = redis.call('PTTL', key)\n"
		"if owner and owner ~= '" REDLOCK_OWNER_READERS "' then return {0, tostring(left)} end\n"
		NOW
		"local ends = tonumber(redis.call('ZSCORE', set, ARGV[1]) or 0)\n"
		"if ARGV[3] == '0' then\n"
		"  if ends > now then return {0, tostring(ends - now)} end\n"
		"  if not owner and redis.pcall('ZRANGE', line, 0, 0)[1] then\n"
		PASS_ON("KEYS[1]", "return {0, tostring(string.sub(t, 45, 48) + 0)}")
		"  end\n"
		"  for _ = 1, 128 do\n"
		"    local s = redis.pcall('ZRANGE', line, 0, 0)[1]\n"
		"    if not s then break end\n"
		"    local n = redis.pcall('PUBLISH', 'redlock:wake:' .. string.sub(s, 33, 44), "
		"'n' .. string.sub(s, 49) .. math.max(1, math.min(left, 9999999)))\n"
		"    if n ~= 0 and n ~= " WATCHERS " then return {0, tostring(left)} end\n"
		"    redis.call('ZREM', line, s)\n"
		"  end\n"
		"end\n"
		"redis.call('ZADD', set, math.max(ends, now + ARGV[2]), ARGV[1])\n"
		"redis.call('ZREMRANGEBYSCORE', set, 0, now)\n"
		"if not owner then redis.call('SET', key, '" REDLOCK_OWNER_READERS "', 'PX', ARGV[2]) end\n"
		UNTIL_LAST
		"return {1, ''}",
		"fb139420da957a0046098b4ed9af47313854d542",
	},
	/* Extend the lease of a reader. KEYS lock, readers. ARGV token, ttl ms.
	 * Answers 1: extended; 0: a writer holds the lock; -1: no key, or no such reader. */
	[RLK_SCRIPT_SHARED_EXTEND] = {
		"local key, set = KEYS[1], KEYS[2]\n"
		"local owner = redis.call('GET', key)\n"
		"if owner and owner ~= '" REDLOCK_OWNER_READERS "' then redis.pcall('ZREM', set, ARGV[1]) return 0 end\n"
		NOW
		"local ends = owner and tonumber(redis.call('ZSCORE', set, ARGV[1]) or 0) or 0\n"
		"if ends <= now then redis.pcall('ZREM', set, ARGV[1]) return -1 end\n"
		"if ends < now + ARGV[2] then\n"
		"  redis.call('ZREMRANGEBYSCORE', set, 0, now)\n"
		"  redis.call('ZADD', set, now + ARGV[2], ARGV[1])\n"
		"end\n"
		UNTIL_LAST
		"return 1",
		"17760ad9ccc7a2b376134c23528f25fca0a03225",
	},
	/* Remove a reader; the last one deletes the key or passes it on. KEYS lock, readers.
	 * ARGV token. Answers 1: removed; 2: removed, and key passed on; 0: no such reader;
	 * -1: no key. */
	[RLK_SCRIPT_SHARED_RELEASE] = {
		"local key, set = KEYS[1], KEYS[2]\n"
		NOW
		"redis.call('ZREMRANGEBYSCORE', set, 0, now)\n"
		"local was = redis.call('ZREM', set, ARGV[1])\n"
		"local owner = redis.call('GET', key)\n"
		"if owner ~= '" REDLOCK_OWNER_READERS "' then return owner and 0 or -1 end\n"
		UNTIL_LAST
		"if last then return was end\n"
		"local n = redis.pcall('DEL', key, key .. ':line:on')\n"
		"if n == 1 then return was end\n"
		"local line, done = key .. ':line', 0\n"
		GIVE_UP("KEYS[1]")
		"return was == 1 and done or 0",
		"5571fc20bba34330b0241129692e6b2ef3da8e8d",
	},
	/* Find a key of another type that expires. KEYS locks.
	 * Answers {the first 256 bytes of the key; the type, as OWNER_OF has it}, or nil. */
	[RLK_SCRIPT_TYPE] = {
		OWNER_OF
		"for _, key in ipairs(KEYS) do\n"
		"  local _, kind = owner_of(key)\n"
		"  if kind then return {string.sub(key, 1, 256), kind} end\n"
		"end",
		"4f43ce7f1d3723ac9a78fa95152129b3fed0ece0",
	},
};
/* clang-format on */
