-- Read or begin the term of a group's master: since when has a majority been known to name it?
--
-- The caller has such a majority, and has just run enrol.lua or admit.lua. The key holds
-- "<run_id>:<born>:<epoch> <since> <admitted>". A new term begins whenever the first word differs,
-- so a copy that a replica has received from its former master means nothing.
--
-- There is one exception: a Cluster raises a master's epoch when any slot arrives, and an unrelated
-- one must not stop locks. However, it may be this slot that returns, with its old term and without
-- some locks. Values travel with a slot, so only an encoding can tell: SETRANGE leaves the digit in
-- term:here "raw", whereas a server that imports the key stores it as "int".
--
-- KEYS     1 term: the incarnation key, followed by ':term'
-- ARGV     1 run_id, 2 born in us, 3 the epoch that the majority has named
--          4 in a Cluster, the node ID that it has named; otherwise ''
--          5 '1' if this login has admitted the server; otherwise '0'
-- Returns  {since in us, the server's time in us, admitted}
--          the error CHANGED if this is not that master

--#include parts/now_us.lua
local shown = string.format('%.0f', now)

local function is_this_server(id, epoch)
  local nodes = redis.call('CLUSTER', 'NODES')
  local own_id, own_epoch =
    string.match('\n' .. nodes, '\n(%S+) %S+ myself,master%S* %S+ %S+ %S+ (%d+)')
  return own_id == id and own_epoch == epoch
end

local in_cluster, marker = ARGV[4] ~= '', KEYS[1] .. ':here'

-- Without the permissions for the marker, every epoch begins a term.
local function slot_has_stayed()
  return in_cluster and redis.pcall('OBJECT', 'ENCODING', marker) == 'raw'
end

-- Returns since and admitted, given the stored value.
local function judge(text, epoch, admits)
  local run_id, born, was_epoch, since, admitted =
    string.match(text, '^(%S-):(%d+):(%d+) (%d+) ([01])$')
  if not since then return shown, admits end
  -- After a failover or a restart, the group is not new, whatever the administrator believes.
  if run_id ~= ARGV[1] or (was_epoch ~= epoch and not slot_has_stayed()) then return shown, '0' end
  -- A time in the future was written while the clock was ahead, and counts as now.
  if born ~= ARGV[2] or tonumber(since) > now then return shown, admits end
  return since, admits == '1' and admits or admitted
end

local epoch = ARGV[3]
if in_cluster and not is_this_server(ARGV[4], epoch) then
  return redis.error_reply('CHANGED the Cluster does not agree on this master yet')
end

local old = redis.call('GET', KEYS[1]) or ''
local since, admitted = judge(old, epoch, ARGV[5])
local text = ARGV[1] .. ':' .. ARGV[2] .. ':' .. epoch .. ' ' .. since .. ' ' .. admitted
if text ~= old then
  redis.call('SET', KEYS[1], text)
  if in_cluster then redis.pcall('SETRANGE', marker, 0, '1') end
end
return {since, shown, admitted}
