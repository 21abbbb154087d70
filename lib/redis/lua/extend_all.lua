-- Extend several locks if all of their keys have the caller's token.
--
-- KEYS     the locks
-- ARGV     1 owner token, 2 TTL in ms
-- Returns  1   extended
--          0   a key has another owner
--          -1  otherwise, if a key is missing

-- Check every key before extending any.
local all = true
for _, key in ipairs(KEYS) do
  local owner = redis.call('GET', key)
  if owner and owner ~= ARGV[1] then return 0 end
  all = all and owner
end
if not all then return -1 end

for _, key in ipairs(KEYS) do
  if redis.call('PTTL', key) < tonumber(ARGV[2]) then redis.call('PEXPIRE', key, ARGV[2]) end
end
return 1
