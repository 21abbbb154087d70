-- Extend the lease of a reader.
--
-- KEYS     1 lock, 2 readers
-- ARGV     1 owner token, 2 TTL in ms
-- Returns  1   extended
--          0   a writer holds the lock
--          -1  there is no key, or no such reader

local key, set = KEYS[1], KEYS[2]
local owner = redis.call('GET', key)

-- A reader that is refused is also removed, so that setting the clock back cannot revive it.
if owner and owner ~= REDLOCK_OWNER_READERS then redis.pcall('ZREM', set, ARGV[1]) return 0 end
--#include parts/now_ms.lua
local ends = owner and tonumber(redis.call('ZSCORE', set, ARGV[1]) or 0) or 0
if ends <= now then redis.pcall('ZREM', set, ARGV[1]) return -1 end

if ends < now + ARGV[2] then
  -- Remove expired readers first: a server that is out of memory allows ZADD only in a script that
  -- has already run a write command.
  redis.call('ZREMRANGEBYSCORE', set, 0, now)
  redis.call('ZADD', set, now + ARGV[2], ARGV[1])
end
--#include parts/expire_with_last_reader.lua
return 1
