-- Release a read lock. The last reader deletes the key, or passes it on to a waiting client.
-- With a ticket, the caller also leaves the queue and gives up its reservation.
--
-- KEYS     1 lock, 2 readers
-- ARGV     1 owner token, 2 ticket (optional)
-- Returns  1   the reader was removed
--          2   the reader was removed, and the key was passed on
--          0   there is no such reader
--          -1  there is no key

local key, set, line = KEYS[1], KEYS[2], KEYS[1] .. ':line'
if ARGV[2] and redis.pcall('ZREM', line, ARGV[2]) == 1 and redis.pcall('PTTL', line) == -2 then
  redis.pcall('DEL', line .. ':on')
end

--#include parts/now_ms.lua
redis.call('ZREMRANGEBYSCORE', set, 0, now)
local was = redis.call('ZREM', set, ARGV[1])
local owner = redis.call('GET', key)
if owner == REDLOCK_OWNER_READERS then
  --#include parts/expire_with_last_reader.lua
  if last then return was end
elseif not ARGV[2] or owner ~= ARGV[1] then
  return owner and 0 or -1
end

-- No reader remains, so release the key as release.lua does.
local n = redis.pcall('DEL', key, key .. ':line:on')
if n == 1 then return was end
local done = 0
--#define LOCK_KEY KEYS[1]
--#include parts/finish_release.lua
return was == 1 and done or 0
