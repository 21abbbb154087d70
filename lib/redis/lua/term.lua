-- Read or begin the term of a group's master, which is the period for which a majority of the
-- witnesses is known to have named it.
--
-- The caller has such a majority, and has just run enrol.lua or admit.lua. The key holds
-- "<run_id>:<born>:<epoch> <since> <admitted>". A new term begins whenever the first word differs,
-- so a copy that a replica has received from its former master means nothing. The exceptions are
-- in arguments 5 to 8, which lib/core/group/succession.c explains.
--
-- KEYS     1 term: the incarnation key, followed by ':term'
-- ARGV     1 run_id, 2 born in us, 3 the epoch that the majority has named
--          4 '1' if this login has admitted the server; otherwise '0'
--          5 a time in us: the login is stale if a later epoch has begun a term since then
--          6 a time in us: a term that began earlier is over
--          7, 8 since and admitted of a term that continues into this epoch; otherwise '0', '0'
-- Returns  {since in us, the server's time in us, admitted}
--          the error CHANGED if the login is stale

--#include parts/now_us.lua
local shown = string.format('%.0f', now)

local text, old = redis.call('GET', KEYS[1]), {}
old.run_id, old.born, old.epoch, old.since, old.admitted =
  string.match(tostring(text), '^(%S-):(%d+):(%d+) (%d+) ([01])$')
if text and not old.since then
  return {err = "OTHERDATA the key '" .. KEYS[1] .. "' holds other data"}
end

-- A time in the future was written while the clock was ahead, and counts as now.
local is_of_this_data = old.run_id == ARGV[1] and old.born == ARGV[2] and tonumber(old.since) <= now

local function is_stale()
  return is_of_this_data and tonumber(old.epoch) > tonumber(ARGV[3])
    and tonumber(old.since) >= tonumber(ARGV[5])
end

-- Returns since and admitted.
local function judge(admits)
  if not old.since then return shown, admits end
  -- After a failover or a restart, the group is not new, whatever the administrator believes.
  if old.run_id ~= ARGV[1] or old.epoch ~= ARGV[3] or tonumber(old.since) < tonumber(ARGV[6]) then
    return shown, '0'
  end
  if not is_of_this_data then return shown, admits end
  return old.since, admits == '1' and admits or old.admitted
end

if is_stale() then return redis.error_reply('CHANGED the master is already in a later epoch') end

local since, admitted = judge(ARGV[4])
-- Restore a continuing term. A client that could not know that the term continues may have logged
-- in first, and begun a new one.
if is_of_this_data and ARGV[7] ~= '0' and tonumber(ARGV[7]) < tonumber(since) then
  since, admitted = ARGV[7], ARGV[8]
end

local new = ARGV[1] .. ':' .. ARGV[2] .. ':' .. ARGV[3] .. ' ' .. since .. ' ' .. admitted
if new ~= text then redis.call('SET', KEYS[1], new) end
return {since, shown, admitted}
