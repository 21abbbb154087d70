-- The keys of a queue are the lock's key with a suffix, so an application may have data under the
-- same names. These functions tell the two apart. A key that cannot be read is left alone.

--#include parts/is_queue.lua

-- Returns the value of the marker, which is '' if there is none, or nil if its key has other data.
-- Call this before the queue changes, because the marker is recognized by expiring with it.
-- If there is a marker, the second result is the pttl of the queue.
local function read_marker(queue)
  local value = redis.pcall('GET', queue .. ':on')
  if not value then return '' end
  if value ~= '' and not tonumber(value) then return nil end
  local life, own_life = redis.pcall('PTTL', queue), redis.pcall('PTTL', queue .. ':on')
  local expires = type(life) == 'number' and math.min(life, own_life) >= 0
  -- Some servers read their clock for each command of a script.
  return expires and math.abs(life - own_life) < 250 and value or nil, tonumber(life)
end

-- Deletes the marker if the queue is gone, or else gives it @value, if there is one. @marker is the
-- result of read_marker().
local function update_marker(queue, marker, value)
  local life = marker and redis.pcall('PTTL', queue)
  if life == -2 then
    redis.pcall('DEL', queue .. ':on')
  elseif value and type(life) == 'number' and life > 0 then
    redis.pcall('PSETEX', queue .. ':on', life, value)
  end
end
