-- Extend the locks of a job, whose token has several forms (lib/core/keys/token_run.h), and mark
-- the job as done if the caller's token says so. A job that is done never becomes running again.
--
-- KEYS     the locks
-- ARGV     1 owner token, 2 TTL in ms
-- Returns  1   extended
--          0   a key has another owner, or revoke.lua has deleted it
--          -1  otherwise, if a key is missing

--#include parts/is_same_run.lua

local function is_refused(key, owner)
  if owner then return not is_same_run(owner) end
  return redis.pcall('GET', key .. ':revoked:' .. string.sub(ARGV[1], 1, 24)) == ''
end

local owners, all = {}, true
for i, key in ipairs(KEYS) do
  owners[i] = redis.call('GET', key)
  if is_refused(key, owners[i]) then return 0 end
  all = all and owners[i]
end

-- Mark the remaining keys even if some are missing, or they would refuse the repair.
local is_done = string.sub(ARGV[1], 32) ~= 'r'
for i, key in ipairs(KEYS) do
  local ms = math.max(redis.call('PTTL', key), all and tonumber(ARGV[2]) or 1)

  -- PEXPIRE comes first, because a server without free memory refuses only a first write.
  if owners[i] and redis.call('PEXPIRE', key, ms) == 1 and is_done then
    redis.call('SET', key, ARGV[1], 'PX', ms)
  end
end
return all and 1 or -1
