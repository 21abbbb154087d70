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
local owner = redis.call('GET', key)
--#include parts/own_queue.lua
--#include parts/own_readers.lua

if ARGV[2] and is_queue(line) then
  local marker = read_marker(line)
  redis.pcall('ZREM', line, ARGV[2])
  update_marker(line, marker)
end

-- Returns 1 if the caller was a reader, or else 0, and whether others may remain.
local function remove_reader()
  if has_other_data() then return 0, true end
  --#include parts/now_ms.lua
  redis.call('ZREMRANGEBYSCORE', set, 0, now)
  local was = redis.call('ZREM', set, ARGV[1])
  if owner ~= REDLOCK_OWNER_READERS then return was end
  --#include parts/expire_with_last_reader.lua
  return was, last
end

local was, others = remove_reader()
if owner == REDLOCK_OWNER_READERS then
  if others then return was end
elseif not ARGV[2] or owner ~= ARGV[1] then
  return owner and 0 or -1
end

-- No reader remains, so release the key as release.lua does.
local done = redis.call('DEL', key)
if redis.pcall('PTTL', line) == -2 then return was end
--#define LOCK_KEY KEYS[1]
--#define OWN_TICKET ARGV[2]
--#include parts/finish_release.lua
return was == 1 and done or 0
