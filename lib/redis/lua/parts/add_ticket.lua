-- Add the caller's ticket to the queue, with the arguments of join.lua.
--
-- Needs:     line         the key of the queue
-- Declares:  owner, left  the lock's value and pttl
--            life         the queue's pttl

local owner = redis.pcall('GET', KEYS[1])
local left = redis.call('PTTL', KEYS[1])

-- A key of another type is a foreign lock, whose queue the caller does not join. Its pttl is
-- reported as -1 if it never expires, and as -2 otherwise.
if type(owner) == 'table' then
  if not string.find(owner.err, 'WRONGTYPE', 1, true) then return owner end
  if left == -1 then return {0, '-1 0 1'} end
  return {0, '-2 0 1'}
end

-- The queue outlives the lock, because waiting clients return when the lock must have expired. Its
-- TTL is never shortened, because a client that joined earlier may have been given a later time.
local life = math.max(redis.call('PTTL', line), math.max(left, 0) + ARGV[3])
redis.call('PSETEX', KEYS[1] .. ':line:on', life, '')
redis.call('ZADD', line, ARGV[2], ARGV[1])
redis.call('PEXPIRE', line, life)
