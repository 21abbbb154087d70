-- Join the queue of a lock. If the lock is free, pass it on to the first waiting client.
--
-- KEYS     1 lock, 2 queue
-- ARGV     1 ticket, 2 start of the wait in us, 3 how many ms the queue outlives the lock
-- Returns  {1, ''}                       the key is reserved for the caller
--          {0, 'pttl position foreign'}  the caller must wait; foreign is 1 if the owner may
--                                        release the lock without notifying anyone

local line = KEYS[2]
local owner = redis.pcall('GET', KEYS[1])

-- A key of another type is a foreign lock, whose queue the caller does not join.
if type(owner) == 'table' then --\
  return string.find(owner.err, 'WRONGTYPE', 1, true) and {0, '-1 0 1'} or owner --\
end

-- The queue outlives the lock, because waiting clients return when the lock must have expired. Its
-- TTL is never shortened, because a client that joined earlier may have been given a later time.
local left = redis.call('PTTL', KEYS[1])
local life = math.max(redis.call('PTTL', line), math.max(left, 0) + ARGV[3])
redis.call('PSETEX', KEYS[1] .. ':line:on', life, '')
redis.call('ZADD', line, ARGV[2], ARGV[1])
redis.call('PEXPIRE', line, life)

if not owner then
  --#define LOCK_KEY KEYS[1]
  --#define WHEN_PASSED_ON() owner, left = string.sub(t, 1, 32), string.sub(t, 45, 48) + 0 break
  --#include parts/pass_on.lua
end
if owner == string.sub(ARGV[1], 1, 32) then
  redis.call('ZREM', line, ARGV[1])
  return {1, ''}
end

-- The tokens that this library generates consist of 32 letters from g to v.
local foreign = owner and owner ~= REDLOCK_OWNER_READERS --\
  and (#owner ~= 32 or string.find(owner, '[^g-v]')) and 1 or 0
return {0, string.format('%.0f ', left) .. (redis.call('ZRANK', line, ARGV[1]) or 0) --\
  .. ' ' .. foreign}
