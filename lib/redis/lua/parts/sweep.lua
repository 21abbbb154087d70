-- Remove the tickets of dead clients ahead of the caller, while the lock is held.
--
-- Needs:  parts/pass_on.lua
--         line, ARGV  as in join.lua

-- In a queue that moves quickly, releases remove the dead tickets, and probes would only slow down
-- the handovers. A first ticket from the future shows that this server's clock cannot tell.
local function is_stalled()
  local since, time = redis.call('ZRANGE', line, 0, 0, 'WITHSCORES')[2], redis.pcall('TIME')
  return time.err or math.abs(time[1] * 1000000 + time[2] - since) >= 250000
end

-- Returns the number of tickets that remain ahead, or nil if the user may not find out.
local function sweep()
  local ahead = tonumber(redis.pcall('ZRANK', line, ARGV[1]))
  if not ahead or ahead == 0 or not is_stalled() then return ahead end

  -- Stopping at the second live ticket keeps this cheap. Each client begins at another place, so
  -- that dead tickets cannot hide behind live ones.
  local at, live = ARGV[2] % ahead, 0
  while live < math.min(2, ahead) and spare > 0 do
    at = at % ahead
    if stays(redis.call('ZRANGE', line, at, at)[1]) then
      at, live = at + 1, live + 1
    else
      ahead = ahead - 1
    end
  end
  return ahead
end
