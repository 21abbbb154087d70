-- Acquire a read lock, unless a writer holds the lock or waits for it.
--
-- KEYS     1 lock, 2 readers
-- ARGV     1 owner token, 2 TTL in ms, 3 '0' to acquire or '1' to repair
-- Returns  {1, ''}    granted
--          {0, pttl}  refused

--#include parts/watchers.lua

local key, set, line = KEYS[1], KEYS[2], KEYS[1] .. ':line'
local owner = redis.call('GET', key)
local left = redis.call('PTTL', key)
if owner and owner ~= REDLOCK_OWNER_READERS then return {0, tostring(left)} end

--#include parts/now_ms.lua
local ends = tonumber(redis.call('ZSCORE', set, ARGV[1]) or 0)

-- A repair skips these checks, because its reader already has a lease.
if ARGV[3] == '0' then
  -- Refuse a token that is already a reader's, because two programs may have chosen the same one.
  if ends > now then return {0, tostring(ends - now)} end

  -- Waiting writers go first, or a stream of readers would keep them out forever. A free lock is
  -- passed on to the first writer, which releases it if it has given up in the meantime.
  if not owner and redis.pcall('ZRANGE', line, 0, 0)[1] then
    --#define LOCK_KEY KEYS[1]
    --#define WHEN_PASSED_ON() return {0, tostring(string.sub(t, 45, 48) + 0)}
    --#include parts/pass_on.lua
  end

  -- Otherwise, notify the first writer of when the lock expires, which also shows whether it is
  -- still subscribed. If the user may not publish, the writer counts as subscribed.
  for _ = 1, 128 do
    local s = redis.pcall('ZRANGE', line, 0, 0)[1]
    if not s then break end
    local n = redis.pcall('PUBLISH', 'redlock:wake:' .. string.sub(s, 33, 44), --\
      'n' .. string.sub(s, 49) .. math.max(1, math.min(left, 9999999)))
    if n ~= 0 and n ~= WATCHERS then return {0, tostring(left)} end
    redis.call('ZREM', line, s)
  end
end

-- Add the reader, and remove those that have expired.
redis.call('ZADD', set, math.max(ends, now + ARGV[2]), ARGV[1])
redis.call('ZREMRANGEBYSCORE', set, 0, now)
if not owner then redis.call('SET', key, REDLOCK_OWNER_READERS, 'PX', ARGV[2]) end
--#include parts/expire_with_last_reader.lua
return {1, ''}
