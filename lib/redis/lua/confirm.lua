-- Acquire a lock for a client that has waited in the queue. The key must be free or reserved for
-- the caller, and gets the full TTL.
--
-- KEYS     1 lock, 2 queue
-- ARGV     1 owner token, 2 TTL in ms, 3 ticket
-- Returns  {1, ''}    granted
--          {0, pttl}  held

local owner = redis.call('GET', KEYS[1])
if owner and owner ~= ARGV[1] then return {0, tostring(redis.call('PTTL', KEYS[1]))} end

if not owner then
  -- Without a reservation, the ticket may still be in the queue.
  redis.call('PSETEX', KEYS[1], ARGV[2], ARGV[1])
  --#include parts/own_queue.lua
  local marker = is_queue(KEYS[2]) and read_marker(KEYS[2])
  redis.pcall('ZREM', KEYS[2], ARGV[3])
  update_marker(KEYS[2], marker)
elseif redis.call('PTTL', KEYS[1]) < tonumber(ARGV[2]) then
  redis.call('PEXPIRE', KEYS[1], ARGV[2])
end
return {1, ''}
