-- Extend the lease of a reader.
--
-- KEYS     1 lock, 2 readers
-- ARGV     1 owner token, 2 TTL in ms
-- Returns  1   extended
--          0   a writer holds the lock
--          -1  there is no key, or no such reader

local key, set = KEYS[1], KEYS[2]
local owner = redis.call('GET', key)

--#include parts/own_readers.lua
--#include parts/score_of.lua
local refusal = owner and owner ~= REDLOCK_OWNER_READERS and 0 or -1
if has_other_data() then return refusal end

--#include parts/now_ms.lua
local ends = math.ceil(redis.call('ZSCORE', set, ARGV[1]) or 0)

-- A reader that is refused is also removed, so that setting the clock back cannot revive it.
if owner ~= REDLOCK_OWNER_READERS or ends <= now then
  redis.pcall('ZREM', set, ARGV[1])
  return refusal
end

if ends < now + ARGV[2] then
  -- Remove expired readers first: a server that is out of memory allows ZADD only in a script that
  -- has already run a write command.
  redis.call('ZREMRANGEBYSCORE', set, 0, now)
  redis.call('ZADD', set, score_of(ARGV[1], now + ARGV[2]), ARGV[1])
end
--#include parts/expire_with_last_reader.lua
return 1
