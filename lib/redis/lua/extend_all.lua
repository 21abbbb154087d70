-- Extend several locks if all of their keys have the caller's token.
--
-- KEYS     the locks; with ARGV[3], each is followed by its fence
-- ARGV     1 owner token, 2 TTL in ms, 3 TTL of the fences in ms (optional)
-- Returns  1   extended
--          0   a key has another owner
--          -1  otherwise, if a key is missing

--#include parts/own_fence.lua

local function extend(key, fence)
  if redis.call('PTTL', key) < tonumber(ARGV[2]) then redis.call('PEXPIRE', key, ARGV[2]) end
  if fence and read_fence(fence) then redis.call('PEXPIRE', fence, ARGV[3]) end
end

-- Check every key before extending any.
local all, step = true, ARGV[3] and 2 or 1
for i = 1, #KEYS, step do
  local owner = redis.call('GET', KEYS[i])
  if owner and owner ~= ARGV[1] then return 0 end
  all = all and owner
end
if not all then return -1 end

for i = 1, #KEYS, step do extend(KEYS[i], ARGV[3] and KEYS[i + 1]) end
return 1
