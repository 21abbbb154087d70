-- Functions for the readers in a queue.
--
-- Needs:  parts/pass_on.lua
--         set, line  the keys of the readers and of the queue, neither of which has other data
--         left, now  the lock's pttl, and the time in ms

local function is_reader(s) return s and string.sub(s, 57, 57) == 'r' end

-- Returns the first ticket, or nil. With `verify`, a writer there is notified of when the lock
-- expires, and is dropped if it is no longer subscribed. If too many are, the result is nil.
local function first_ticket(verify)
  repeat
    local s = redis.pcall('ZRANGE', line, 0, 0)[1]
    if not s or not verify or is_reader(s) then return s end
    if spare > 0 and stays(s, 'n', math.max(1, math.min(left, 9999999))) then return s end
  until spare <= 0
end

-- Move the waiting readers from the queue to the set, each for the length of its reservation, so
-- that a quick reader cannot end the turn before the others have confirmed. The ticket `own` needs
-- no message. The caller must then let the keys expire with the last reader.
local function call_readers(own)
  local longest = 0
  for _, s in ipairs(redis.pcall('ZRANGE', line, 0, 999)) do
    if is_reader(s) and (s == own or spare > 0 and stays(s, 'y')) then
      local token, ms = string.sub(s, 1, 32), string.sub(s, 45, 48) + 0
      -- A ticket may arrive late, when its reader already has a lease.
      redis.call('ZADD', set, math.max(redis.call('ZSCORE', set, token) or 0, now + ms), token)
      redis.pcall('ZREM', line, s)
      longest = math.max(longest, ms)
    end
  end
  if longest > 0 then alert_next(longest) end
end
