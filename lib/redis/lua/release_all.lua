-- Release several locks: delete each key that has the caller's token, or pass it on to the first
-- client in its own queue.
--
-- KEYS     the locks
-- ARGV     1 owner token
-- Returns  1   all were deleted
--          2   all were released, and some were passed on
--          0   some have another owner
--          -1  otherwise, if some are missing

--#include parts/own_queue.lua

local answer, fault = 1, nil
for _, key in ipairs(KEYS) do
  -- An error is returned only after the other keys are released. WRONGTYPE means another owner.
  local owner = redis.pcall('GET', key)
  if type(owner) == 'table' and not string.find(owner.err, 'WRONGTYPE', 1, true) then
    fault = owner
  end

  if owner == ARGV[1] then
    local line, done = key .. ':line', redis.call('DEL', key)
    if redis.pcall('PTTL', line) ~= -2 then
      --#define LOCK_KEY key
      --#include parts/finish_release.lua
    end
    if done == 2 and answer == 1 then answer = 2 end
  elseif answer ~= 0 then
    answer = owner and 0 or -1
  end
end
return fault or answer
