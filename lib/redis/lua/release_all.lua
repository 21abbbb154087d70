-- Release several locks: delete each key that has the caller's token, or pass it on to the first
-- client in its own queue.
--
-- KEYS     the locks
-- ARGV     1 owner token
-- Returns  1   all were deleted
--          2   all were released, and some were passed on
--          0   some have another owner
--          -1  otherwise, if some are missing

local answer, fault = 1, nil
for _, key in ipairs(KEYS) do
  -- An error is returned only after the other keys are released. WRONGTYPE means another owner.
  local owner = redis.pcall('GET', key)
  if type(owner) == 'table' and not string.find(owner.err, 'WRONGTYPE', 1, true) then
    fault = owner
  end

  -- As in release.lua, n is 1 if no client waits.
  local n = owner == ARGV[1] and redis.pcall('DEL', key, key .. ':line:on')
  if not n and answer ~= 0 then answer = owner and 0 or -1 end
  if n and n ~= 1 then
    local line, done = key .. ':line', 0
    --#define LOCK_KEY key
    --#include parts/finish_release.lua
    if done == 2 and answer == 1 then answer = 2 end
  end
end
return fault or answer
