-- Acquire a read lock, unless a writer holds the lock or is ahead in the queue.
--
-- KEYS     1 lock, 2 readers
-- ARGV     1 owner token, 2 TTL in ms, 3 '0' to acquire or '1' to repair, 4 ticket (optional)
-- Returns  {1, ''}    granted
--          {0, pttl}  refused
--          {-5, ''}   the key of the readers has other data

local key, set, line, ticket = KEYS[1], KEYS[2], KEYS[1] .. ':line', ARGV[4]
local owner = redis.call('GET', key)
local left = redis.call('PTTL', key)

-- It is the readers' turn if the key is reserved for one of them, or if one is first in the queue.
local turn = ticket and owner == ARGV[1]
if owner and owner ~= REDLOCK_OWNER_READERS and not turn then return {0, tostring(left)} end

--#include parts/own_readers.lua
if has_other_data() then return {-5, ''} end

--#include parts/score_of.lua
--#include parts/own_queue.lua
local has_queue = is_queue(line)
local marker = has_queue and read_marker(line)

--#include parts/pass_on.lua
--#include parts/now_ms.lua
--#include parts/readers_turn.lua
local ends = math.ceil(redis.call('ZSCORE', set, ARGV[1]) or 0)

-- Returns the reply if the reader has to wait. Sets `turn` if a reader is first in the queue.
local function check_queue()
  -- A free lock goes to the first client, which releases it if it has given up in the meantime.
  if not ticket and not owner then
    local token, ms = pass_on(key)
    if token then return {0, tostring(ms)} end
  end

  -- A writer at the head of the queue has priority, or a stream of readers would starve it.
  -- However, a ticket that has left the queue has been given its turn, directly or through another
  -- ticket of the same client.
  local first = first_ticket(not ticket)
  turn = is_reader(first)
  if first and not turn
    and (not ticket or owner and type(redis.pcall('ZRANK', line, ticket)) == 'number') then
    return {0, tostring(left)}
  end
end

-- A repair skips the checks, because its reader already has a lease.
if ARGV[3] == '0' and not turn then
  -- Refuse a token that is already a reader's, because two programs may have chosen the same one.
  if not ticket and ends > now then return {0, tostring(ends - now)} end
  local refusal = has_queue and check_queue()
  if refusal then update_marker(line, marker) return refusal end
end

-- Add the reader, and remove those that have expired.
redis.call('ZADD', set, score_of(ARGV[1], math.max(ends, now + ARGV[2])), ARGV[1])
redis.call('ZREMRANGEBYSCORE', set, 0, now)
if owner ~= REDLOCK_OWNER_READERS then
  redis.call('SET', key, REDLOCK_OWNER_READERS, 'PX', ARGV[2])
end
if has_queue then
  if ticket then redis.pcall('ZREM', line, ticket) end
  if turn then call_readers() end
  update_marker(line, marker)
end
--#include parts/expire_with_last_reader.lua
return {1, ''}
