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
--          6, 7, 8      optional: the three arguments of clients.lua
-- Returns  {born in us, the server's time in us, life [, came, others] [, history]}
--          For came and others, see parts/exchange_settings.lua; for history, parts/history.lua.
--
-- "loaded" requires that the process still appends to the file that it started with
-- (aof_last_rewrite_time_sec:-1, and no rewrite is running or scheduled), that preload-file is not
-- set, and that INFO errorstats has no errorstat_NOPERM. While they load the file, many versions
-- skip transactions that the default user has no permission for, and count them there.

--#include parts/incarnation.lua
--#include parts/history.lua

-- Does the work of clients.lua, which saves a command. It has the same complexity limit.
-- luacheck: push max_cyclomatic_complexity 25
local function exchange_settings(settings, client_name, common_key)
  local came, others
  --#define SETTINGS settings
  --#define CLIENT_NAME client_name
  --#define COMMON_KEY common_key
  --#include parts/exchange_settings.lua
  return came, others
end
-- luacheck: pop

local came, others = exchange_settings(ARGV[6], ARGV[7], ARGV[8])
local login, old = read_login(), read_incarnation()

-- Without a run_id, a restart cannot be detected, so an existing incarnation stays as it is. The
-- client then counts from the start of the process, if that is later: see lib/core/uptime.h.
if old.born and login.run_id == '' then return {old.born, shown, '', came, others} end

local lives = read_lives(old)
local verdict = judge(login, old, lives)
add_life(login, old, lives, verdict)
local history = update_history(login, old, lives, verdict)

local reply = store(login, old, lives, verdict.born)
if reply.err then return reply end
if came then reply[4], reply[5] = came, others end
reply[#reply + 1] = history
return reply
