-- Extend a lock if its key has the caller's token.
--
-- KEYS     1 lock, 2 its fence (optional)
-- ARGV     1 owner token, 2 TTL in ms, 3 TTL of the fence in ms (with KEYS[2])
-- Returns  1   extended
--          0   another owner has the key
--          -1  there is no key

local owner = redis.call('GET', KEYS[1])
if not owner then return -1 end
if owner ~= ARGV[1] then return 0 end

-- Never shorten the TTL, because the holder relies on what was granted before.
if redis.call('PTTL', KEYS[1]) < tonumber(ARGV[2]) then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
if ARGV[3] then
  --#include parts/own_fence.lua
  if read_fence(KEYS[2]) then redis.call('PEXPIRE', KEYS[2], ARGV[3]) end
end
return 1
