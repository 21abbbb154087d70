-- Acquire several locks, or none of them. Each key must be free. In a repair, or if the caller has
-- waited in the queues, it may also have the caller's token.
--
-- KEYS     the locks
-- ARGV     1 owner token, 2 TTL in ms, 3 '1' to accept keys with that token, or else '0'
-- Returns  {1, ''}    granted
--          {0, pttl}  held; pttl is the longest among the held keys

--#include parts/longer.lua

-- Check every key before setting any. PTTL is -2 for a missing key, and -1 for one without a TTL.
local left, all_free = nil, true
for _, key in ipairs(KEYS) do
  local ms = redis.call('PTTL', key)
  all_free = all_free and ms == -2
  if ms ~= -2 and (ARGV[3] == '0' or redis.call('GET', key) ~= ARGV[1]) then
    left = longer(left, ms)
  end
end
if left then return {0, string.format('%.0f', left)} end

for _, key in ipairs(KEYS) do
  if all_free or redis.call('PTTL', key) < tonumber(ARGV[2]) then
    redis.call('SET', key, ARGV[1], 'PX', ARGV[2])
  end
end
return {1, ''}
