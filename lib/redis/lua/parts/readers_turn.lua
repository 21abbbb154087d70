-- Functions for the readers in a queue.
--
-- Needs:  set, line  the keys of the readers and of the queue, neither of which has other data
--         left, now  the lock's pttl, and the time in ms

--#include parts/watchers.lua

local function is_reader(s) return s and string.sub(s, 57, 57) == 'r' end

local function notify(s, letter, ms)
  return redis.pcall('PUBLISH', 'redlock:wake:' .. string.sub(s, 33, 44),
    letter .. string.sub(s, 49) .. ms)
end

-- Returns the first ticket, or nil. With `verify`, a writer there is notified of when the lock
-- expires, and is dropped if it is no longer subscribed. If the user may not publish, it stays.
local function first_ticket(verify)
  for _ = 1, 128 do
    local s = redis.pcall('ZRANGE', line, 0, 0)[1]
    if not s or not verify or is_reader(s) then return s end
    local n = notify(s, 'n', math.max(1, math.min(left, 9999999)))
    if n ~= 0 and n ~= WATCHERS then return s end
    redis.call('ZREM', line, s)
  end
end

-- Move the waiting readers from the queue to the set, each for the length of its reservation, so
-- that a quick reader cannot end the turn before the others have confirmed. The ticket `own` needs
-- no message. The caller must then let the keys expire with the last reader.
local function call_readers(own)
  local longest = 0
  for _, s in ipairs(redis.pcall('ZRANGE', line, 0, 999)) do
    if is_reader(s) then
      local token, ms = string.sub(s, 1, 32), string.sub(s, 45, 48) + 0
      -- A ticket may arrive late, when its reader already has a lease.
      redis.call('ZADD', set, math.max(redis.call('ZSCORE', set, token) or 0, now + ms), token)
      redis.pcall('ZREM', line, s)
      if s ~= own then notify(s, 'y', '') end
      longest = math.max(longest, ms)
    end
  end

  -- A reservation that is not confirmed expires silently, so the next two clients check the lock.
  if longest == 0 then return end
  for i, s in ipairs(redis.pcall('ZRANGE', line, 0, 1)) do notify(s, 'n', i * longest) end
end
