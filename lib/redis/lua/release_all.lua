-- Release several locks: delete each key that has the caller's token, or pass it on to the first
-- client in its own queue. With a ticket, the caller also leaves the queues.
--
-- KEYS     the locks
-- ARGV     1 owner token, 2 ticket (optional)
-- Returns  1   all were deleted
--          2   all were released, and some were passed on
--          0   some have another owner
--          -1  otherwise, if some are missing

--#include parts/own_queue.lua
--#include parts/ticket_for.lua
--#include parts/finish_key.lua

local answer, fault = 1, nil
for i, key in ipairs(KEYS) do
  -- An error is returned only after the other keys are released. WRONGTYPE means another owner.
  local owner = redis.pcall('GET', key)
  if type(owner) == 'table' and not string.find(owner.err, 'WRONGTYPE', 1, true) then
    fault = owner
  end

  local ticket = ARGV[2] and ticket_for(ARGV[2], i)
  if owner == ARGV[1] then
    if finish(key, redis.call('DEL', key), ticket) == 2 and answer == 1 then answer = 2 end
  else
    if ticket then finish(key, 0, ticket) end
    if answer ~= 0 then answer = owner and 0 or -1 end
  end
end
return fault or answer
