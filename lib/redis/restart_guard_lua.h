/* restart_guard_lua.h - the script of the log-in: since when has the server kept all its data?
 *
 * A server that has lost data may have forgotten leases. To *enrol* is to find that out at log-in.
 * The key redlock:incarnation, in the key format, holds the *incarnation*,
 * <run_id>:<born>:<synced>: the server process that clients last logged in to; *born*, the time
 * since which the server has kept all its data, in us of its clock; and 1 if every write was on
 * disk before its answer. The server's vote counts when its clock has passed born + max_ttl_ms +
 * drift.
 *
 * The process may be the same, and its data not: a promoted replica has another server's copy, and
 * an old file may come back. So the same key with ":lives" behind it lists the *lives* of the data.
 * A life is a process that clients have logged in to, with its promotion. The key has the first
 * life since born, how many lives there ever were, and the last eight.
 *
 * The arguments of the script, whose one key is the incarnation:
 *   run_id     from INFO; '' if the user may not see it
 *   synced     '1' if every write is on disk before its answer, and the server was never a
 *              replica, whose copy may have lagged behind; else '0'
 *   loaded     '1' if the process has loaded all that was on disk: it still appends to the file
 *              that it began with (aof_last_rewrite_time_sec:-1, and no rewrite under way or
 *              scheduled), and INFO errorstats has no errorstat_NOPERM. When they load the file,
 *              many versions skip transactions that the default user has no right to, and count
 *              them there. And preload-file is not set. Else '0'
 *   promotion  '+' and 8 digits of master_replid if second_repl_offset is not -1; else ''
 *   life       what the script answered this client the last time, and how many us ago this client
 *              last heard from that server; or ''
 * Three more may follow: see mismatch_rules.h. The answer is {born, the server's time, life}. The
 * two answers of mismatch_rules.h may follow, and then the history.
 *
 * born begins anew, at the server's time, if there is no incarnation, or if:
 *   - the process is another one; unless every write was synced before, still is, and the process
 *     has loaded all of them;
 *   - the process was promoted after the life that is listed last, or no life is listed;
 *   - this client has seen a life of this data that is not listed: the data has gone back.
 * The list then begins anew too, so that other clients do not find the same reason again. A born in
 * the future was written while the clock was ahead, and counts as now.
 *
 * Without a run_id, none of this can be told, and an incarnation that is there stays as it is. The
 * client then counts from the start of the process, if that is later: see core/uptime.h.
 *
 * Clients of other versions know the first key alone, and leave the second one as it is.
 *
 * Both keys are set in one script, and so in one transaction of the server's file, as most locks
 * are: a server that skips transactions when it loads the file skips this one, too. */
#ifndef RLK_REDIS_RESTART_GUARD_LUA_H
#define RLK_REDIS_RESTART_GUARD_LUA_H

/* clang-format off */

/* Sets now to the server's clock in us, and shown to the same as text. Declares the answers that
 * other parts may set. */
#define RLK_TEXT_CLOCK \
	"local t = redis.call('TIME')\n" \
	"local now = t[1] * 1000000 + t[2]\n" \
	"local shown, came, others, history = string.format('%.0f', now)\n"

/* Write this client's line of settings, and read the lines of other clients: mismatch_rules.h has
 * the format, and calls the three arguments used, client and common. Sets came and others to the
 * two answers. A line that is fresh is left as it is, so that most log-ins write nothing.
 * Before Redis 7, the only way to check the permission for a key is to try it. */
#define RLK_TEXT_CLIENTS(ours, name, common) \
	"if " ours " then\n" \
	"  local key, may = " common ", redis.acl_check_cmd\n" \
	"  if key == '' or may and not may('SET', key, '') or not may and " \
	"string.find((redis.pcall('GET', key) or {}).err or '', 'access') " \
	"then key = KEYS[1] .. ':clients' end\n" \
	"  local text, kept, mine = redis.pcall('GET', key), {}, nil\n" \
	"  local function past(time) return time + 0 > now and shown or time end\n" \
	"  for line in string.gmatch(type(text) == 'string' and text or '', '[^\\n]+') do\n" \
	"    local first, seen, used, who = string.match(line, '^(%d+) (%d+) (%d+ %d+ %S+ %S+) (%S+)$')\n" \
	"    if used == " ours " then\n" \
	"      mine = {came = past(first), ago = now - past(seen), last = not kept[1]}\n" \
	"    elseif used and #kept < 8 and #line < 7000 and now - past(seen) < 86400000000 then\n" \
	"      kept[#kept + 1] = table.concat({past(first), past(seen), used, who}, ' ')\n" \
	"    end\n" \
	"  end\n" \
	"  came, others = shown, table.concat(kept, '\\n')\n" \
	"  local all = #kept < 7\n" \
	"  if " ours " ~= '' then\n" \
	"    local ttl = string.match(" ours ", ' (%d+)') * 1000\n" \
	"    if mine and (mine.last or mine.ago < ttl) then came = mine.came end\n" \
	"    if not mine or mine.ago > ttl / 8 then\n" \
	"      kept[8] = nil\n" \
	"      table.insert(kept, 1, table.concat({came, shown, " ours ", " name "}, ' '))\n" \
	"      all = not redis.pcall('SET', key, table.concat(kept, '\\n'), 'PX', 86400000).err and all\n" \
	"    end\n" \
	"  end\n" \
	"  if not all then others = others .. '\\n?' end\n" \
	"end\n"

/* Sets born, and the lives that are to be written. A client that does not know the run_id leaves
 * the incarnation as it is. KEYS and ARGV are those at the top of this file. */
#define RLK_TEXT_JUDGE \
	"local old = redis.call('GET', KEYS[1]) or ''\n" \
	"local run, was, synced = string.match(old, '^(.-):(%d+):(%d)$')\n" \
	"if was and was + 0 > now then was = shown end\n" \
	"if was and ARGV[1] == '' then return {was, shown, '', came, others} end\n" \
	"local list, lives = redis.pcall('GET', KEYS[1] .. ':lives'), {}\n" \
	"local allowed = type(list) ~= 'table'\n" \
	"for word in string.gmatch(was and allowed and list or '', '%S+') do lives[#lives + 1] = word end\n" \
	"local first, count = table.remove(lives, 1), tonumber(table.remove(lives, 1) or 0)\n" \
	"local process, last = string.sub(ARGV[1], 1, 8), lives[#lives]\n" \
	"local life = process .. ARGV[4]\n" \
	"local origin, number, seen, ago = string.match(ARGV[5], '^(%S+) (%d+) (%S+) ?(%d*)$')\n" \
	"local back = origin and origin == first and\n" \
	"  (number + 0 > count or (lives[#lives - count + number] or seen) ~= seen)\n" \
	"local promoted = ARGV[4] ~= '' and allowed and\n" \
	"  (not last or last ~= life and string.sub(last, 1, 8) == process)\n" \
	"local whole = run == ARGV[1] or synced == '1' and ARGV[2] == '1' and ARGV[3] == '1'\n" \
	"local goes_on = was and whole and not back and not promoted\n" \
	"local born = goes_on and was or shown\n" \
	"if was and not goes_on then count = math.max(count, 1) end\n" \
	"if not goes_on or not first then first, lives = life, {} end\n" \
	"if lives[#lives] ~= life then\n" \
	"  count = count + 1\n" \
	"  lives[#lives + 1] = life\n" \
	"  if #lives > 8 then table.remove(lives, 1) end\n" \
	"end\n"

/* Sets history: the members of struct rlk_history (core/history.h), as numbers between spaces. The
 * script only gathers them, and the core judges. docs/protocol.md describes each number.
 *
 * Only the log-in that begins born can gather them, since it overwrites the evidence. It leaves
 * "<run_id>:<born> <history>" in the key with ":ran" behind it, where later log-ins find it. A born
 * that an older client has begun has no history. A client that has heard from another process at
 * this address raises the last number, for all clients. A history that cannot be stored is not
 * returned either.
 *
 * The data counts as rewound if something is left of an incarnation that cannot be read, or if born
 * begins anew in a life that this client has logged in to before.
 *
 * Permissions are checked first where that is possible, since a refusal would count against
 * "loaded" above. The check itself raises an error for a command that has been renamed. */
#define RLK_TEXT_HISTORY \
	"local function may(...)\n" \
	"  return not redis.acl_check_cmd or select(2, pcall(redis.acl_check_cmd, ...)) == true\n" \
	"end\n" \
	"local function gather(rewound)\n" \
	"  local info = ''\n" \
	"  for part in string.gmatch('server stats cpu commandstats', '%S+') do\n" \
	"    local text = redis.pcall('INFO', part)\n" \
	"    if type(text) ~= 'string' then return end\n" \
	"    info = info .. text\n" \
	"  end\n" \
	"  for _, field in ipairs({'run_id:' .. ARGV[1], 'hz:', 'evicted_keys:'}) do\n" \
	"    if not string.find(info, '\\n' .. field, 1, true) then return end\n" \
	"  end\n" \
	"  local function sum(names, before, after)\n" \
	"    local total = 0\n" \
	"    for name in string.gmatch(names, '%S+') do\n" \
	"      local field = '\\n' .. (before or '') .. name .. (after or ':') .. '(%d+%.?%d*)'\n" \
	"      total = total + (string.match(info, field) or 0)\n" \
	"    end\n" \
	"    return total\n" \
	"  end\n" \
	"  local function calls(names) return sum(names, 'cmdstat_', ':calls=') end\n" \
	"  local cycles = sum('eventloop_cycles')\n" \
	"  local idle = math.max(cycles - sum('total_reads_processed total_connections_received'), 0)\n" \
	"  local numbers = {sum('uptime_in_seconds'), cycles > 0 and idle + 1 or 0,\n" \
	"    sum('configured_hz'), math.max(sum('hz'), sum('clients_hz')),\n" \
	"    sum('used_cpu_sys used_cpu_user') * 1e6,\n" \
	"    sum('used_cpu_sys_main_thread used_cpu_user_main_thread') * 1e6,\n" \
	"    calls('time'), calls('config|resetstat'),\n" \
	"    calls('replicaof slaveof') + sum('total_net_repl_input_bytes') + #ARGV[4],\n" \
	"    calls('flushall flushdb swapdb debug trimslots cluster|flushslot'),\n" \
	"    sum('evicted_keys'), rewound and 1 or 0, was or 0}\n" \
	"  for i, number in ipairs(numbers) do\n" \
	"    numbers[i] = string.format('%.0f', math.min(number, 9e15))\n" \
	"  end\n" \
	"  return table.concat(numbers, ' ')\n" \
	"end\n" \
	"local ran, head = KEYS[1] .. ':ran', ARGV[1] .. ':' .. born .. ' '\n" \
	"if allowed and ARGV[1] ~= '' and may('SET', ran, '') and may('GET', ran) then\n" \
	"  local stored = redis.pcall('GET', ran)\n" \
	"  if not goes_on then\n" \
	"    local deleted = not was and (old ~= '' or list or stored)\n" \
	"    history = may('INFO') and gather(deleted or back or seen == life) or nil\n" \
	"  elseif type(stored) == 'string' and #stored < 400 and\n" \
	"    string.sub(stored, 1, #head) == head then\n" \
	"    history = string.sub(stored, #head + 1)\n" \
	"  end\n" \
	"  if history and seen and seen ~= life then\n" \
	"    history = string.gsub(history, '%d+$', function(other)\n" \
	"      return string.format('%.0f', math.max(other, now - (tonumber(ago) or 0)))\n" \
	"    end)\n" \
	"  end\n" \
	"  if history and head .. history ~= stored then\n" \
	"    if redis.pcall('SET', ran, head .. history, 'PX', 86400000).err then history = nil end\n" \
	"  end\n" \
	"end\n"

/* Write both keys if they have changed, and answer. A server that is out of memory keeps the old
 * values. That is safe: each client then counts from its own log-in. */
#define RLK_TEXT_REMEMBER \
	"local text = ARGV[1] .. ':' .. born .. ':' .. ARGV[2]\n" \
	"local listed = first .. ' ' .. count .. ' ' .. table.concat(lives, ' ')\n" \
	"if text ~= old or allowed and listed ~= list then\n" \
	"  local done = redis.pcall('SET', KEYS[1], text)\n" \
	"  if done.err and not string.find(done.err, 'OOM', 1, true) then return done end\n" \
	"  allowed = not redis.pcall('SET', KEYS[1] .. ':lives', listed).err\n" \
	"  if not allowed then redis.pcall('SET', KEYS[1], text) end\n" \
	"end\n" \
	"local answer = {born, shown, allowed and first .. ' ' .. count .. ' ' .. life or ''}\n" \
	"if came then answer[4], answer[5] = came, others end\n" \
	"answer[#answer + 1] = history\n" \
	"return answer"

/* Let a new server vote at once, because an administrator vouches for it. Nothing is written unless
 * the server looks new: born has never begun anew since the first log-in of any client, and the
 * server was not promoted since this client's log-in.
 *
 * ARGV the five of the log-in, then the longest life of a lease (us), and how far back to date born
 * (us), or '' to write nothing. Answers {born, server time, life}; or, in place of born, 'votes':
 * the server votes already; 'used': it does not look new; 'new': it does, and nothing was
 * written. */
#define RLK_TEXT_ADMIT \
	RLK_TEXT_CLOCK \
	RLK_TEXT_JUDGE \
	"if was and born + ARGV[6] <= now then return {'votes', shown, ''} end\n" \
	"local changed = last and last ~= life and string.sub(last, 1, 8) == process\n" \
	"if was and not goes_on or changed or count > #lives or not was and allowed and list then\n" \
	"  return {'used', shown, ''}\n" \
	"end\n" \
	"if ARGV[7] == '' then return {'new', shown, ''} end\n" \
	"born = string.format('%.0f', now - ARGV[7])\n" \
	RLK_TEXT_REMEMBER

/* clang-format on */

#endif
