-- The login script, which determines since when this server has kept all its data.
--
-- A server that has lost data may have forgotten leases, so its vote counts only when its clock has
-- passed born + max_ttl_ms + drift. parts/incarnation.lua explains how born is determined.
--
-- KEYS     1 incarnation: redlock:incarnation, in the key format
-- ARGV     1 run_id     from INFO, or '' if the user may not see it
--          2 synced     '1' if every write is on disk before its reply, and the server has never
--                       been a replica, whose copy may have lagged behind; otherwise '0'
--          3 loaded     '1' if the process has loaded everything that was on disk; otherwise '0'
--          4 promotion  '+' and 8 digits of master_replid if second_repl_offset is not -1, or ''
--          5 last life  the life that this script last returned to this client, followed by how
--                       many us ago the client last had a reply from that server; or ''
--          6 database   its number
--          7 evicted    evicted_keys from INFO, or '' if the user may not see it
--          8 signs      'f' if its memory has been at a limit above which it evicts keys, and
--                       'a' if it reports that it has no append-only file
--          9 identity   without a run_id: '=' and master_replid, or the uptime in seconds; or ''
--          10 to 13     optional: the first four arguments of clients.lua
-- Returns  {born in us, the server's time in us, life, came, others, history,
--           noticed, harmful, unrecorded, unsynced, stale born}; '' is unknown or false
--          For came and others, see parts/exchange_settings.lua; for history, parts/history.lua;
--          for the next three, parts/evictions.lua; and for unsynced, parts/incarnation.lua.
--          The stale born is the one that stays in the key if the script could not replace it.
--
-- "loaded" requires that the process still appends to the file that it started with
-- (aof_last_rewrite_time_sec:-1, and no rewrite is running or scheduled), that preload-file is not
-- set, and that INFO errorstats has no errorstat_NOPERM. While they load the file, many versions
-- skip transactions that the default user has no permission for, and count them there.
-- lib/redis/server_info.c knows the versions that do not.

--#include parts/incarnation.lua
--#include parts/history.lua
--#include parts/evictions.lua
--#include parts/exchange_settings.lua

-- Returns what store() returns, the history, and whether born is new.
local function update_incarnation(login, old)
  -- Without an identity, a restart cannot be detected, so an existing incarnation stays as it is.
  if old.born and login.run_id == '' then
    login.stale_born = old.stored_born
    return {old.born, shown, ''}
  end

  local lives = read_lives(old)
  if lives.err then return lives end
  local verdict = judge(login, old, lives)
  add_life(login, old, lives, verdict)
  local history = update_history(login, old, lives, verdict)
  return store(login, old, lives, verdict.born), history, not verdict.kept
end

-- Returns the record of evictions, brought up to date, and whether that could not be stored.
-- is_idle says that no lease can be valid.
local function update_evictions(login, is_idle)
  local record = read_evictions(login)
  local is_new = login.evicted ~= record.count
  -- A time in the future was written while the clock was ahead, and counts as now.
  local is_ahead = tonumber(record.noticed) > now
  if login.evicted == '' or not is_new and not is_ahead then return record, false end

  -- If the count has fallen to 0, it was reset. That can hide evictions only if memory was full.
  if is_ahead or login.evicted ~= '0' or login.was_full then
    record.noticed = shown
    if is_ahead or not is_idle then record.harmful = shown end
  end
  return record, not store_evictions(login, record)
end

local function flag(is_set) return is_set and '1' or '' end

local came, others, is_idle = '', '', false
if ARGV[10] then
  came, others, is_idle = exchange_settings(ARGV[10], ARGV[11], ARGV[12], ARGV[13])
end

local old = read_incarnation()
if old.err then return old end
local login = read_login(old)
local reply, history, is_new = update_incarnation(login, old)
if reply.err then return reply end

local evictions, unrecorded = {noticed = '0', harmful = '0'}, false
if not is_new then
  evictions, unrecorded = update_evictions(login, is_idle)
elseif not history then
  forget_evictions(login)
end
return {reply[1], shown, reply[3], came, others, history or '', evictions.noticed,
  evictions.harmful, flag(unrecorded), flag(login.unsynced), login.stale_born or ''}
