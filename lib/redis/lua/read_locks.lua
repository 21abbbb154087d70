-- Report who holds each of the named locks.
--
-- KEYS     1 incarnation
-- ARGV     1 the length of the key format's suffix
--          2 for each lock, the length of its name, a space and the name
-- Returns  a string with lines of the form '<number of the lock, from 0> <kind> <ms left>
--          <waiting clients> <ID of the lease>'. A free lock has no line. The kinds are:
--          h  a holder, or all readers together
--          r  one reader; at most 100 lines for each lock
--          v  the record of a finished job
--          x  a revoked lease
--          o  anything that this library has not generated

--#include parts/key_format.lua
--#include parts/lease_id.lua
--#include parts/read_short.lua
--#include parts/is_queue.lua
--#include parts/now_ms.lua

local out, number = {}, 0

local function tell(kind, ms, waiting, id)
  out[#out + 1] = string.format('%d %s %.0f %d %s\n', number, kind, ms, waiting, id)
end

local function count_waiting(line)
  if not is_queue(line) then return 0 end
  local rank = redis.pcall('ZRANK', line, redis.call('ZRANGE', line, -1, -1)[1])
  return type(rank) == 'number' and rank + 1 or 0
end

-- A token that the program has supplied is reported by its digest.
local function tell_readers(key, waiting)
  local set = redis.call('ZRANGE', key .. ':readers', -100, -1, 'WITHSCORES')
  for i = 1, #set, 2 do
    local id = lease_id(set[i]) or string.sub(redis.sha1hex(set[i]), 1, 24)
    if set[i + 1] - now > 0 then tell('r', set[i + 1] - now, waiting, id) end
  end
end

local function look(key)
  local left = redis.call('PTTL', key)
  if left == -2 then return end
  local owner = read_short(key)
  local id = left >= 0 and lease_id(owner)
  if not id then return tell('o', 0, 0, string.rep('0', 24)) end

  local waiting = count_waiting(key .. ':line')
  tell(string.sub(owner, 25) == REDLOCK_REVOKED_ENDING and 'x'
    or string.sub(owner, 27) == RLK_RECORD_ENDING and 'v' or 'h', left, waiting, id)
  if owner == REDLOCK_OWNER_READERS then tell_readers(key, waiting) end
end

local at = 1
while at <= #ARGV[2] do
  local len, first = string.match(ARGV[2], '^(%d+) ()', at)
  at = first + len
  look(prefix .. string.sub(ARGV[2], first, at - 1) .. suffix)
  number = number + 1
end
return table.concat(out)
