-- Revoke a lease: replace its value by a mark in each key that has it. See
-- lib/core/survey/revoke.c. The record of a finished job is deleted instead.
--
-- KEYS     the locks
-- ARGV     1 the mark, 2 its least TTL in ms, 3 the longest that a lease can last, in ms
-- Returns  {mark, pttl, 0}, like inspect.lua
--          mark  nil unless every key had the lease
--          pttl  the longest among those keys before the change, or 0 for a record

--#include parts/lease_id.lua
--#include parts/own_queue.lua
--#include parts/finish_key.lua

local id = lease_id(ARGV[1])
local count, longest = 0, 0

-- The machine that ran the job would restore its record, so a note tells it not to.
local function delete_record(key, note, left)
  local done = redis.call('DEL', key)
  redis.pcall('SET', note, '', 'NX', 'PX', left + 1)
  return finish(key, done)
end

for _, key in ipairs(KEYS) do
  local owner, left = redis.pcall('GET', key), redis.call('PTTL', key)
  local note = key .. ':revoked:' .. id
  if left < 0 or lease_id(owner) ~= id then
    if redis.pcall('GET', note) == '' then count = count + 1 end
  elseif string.sub(owner, 27) == RLK_RECORD_ENDING then
    count = count + math.min(delete_record(key, note, left), 1)
  else
    -- Only a record lasts longer than any lease can. PTTL rounds down.
    left = math.min(left + 1, tonumber(ARGV[3]))
    local ms = math.max(left, tonumber(ARGV[2]))
    -- PEXPIRE comes first, because a server without free memory refuses only a first write.
    redis.call('PEXPIRE', key, ms)
    redis.call('SET', key, ARGV[1], 'PX', ms)
    count, longest = count + 1, math.max(longest, left)
  end
end
return {count == #KEYS and ARGV[1], longest, 0}
