-- Pass the lock on if it is free, and return the reply of join.lua.
--
-- Needs:  line, owner, left, marker  as in add_ticket.lua

if not owner then
  --#define LOCK_KEY KEYS[1]
  --#define WHEN_PASSED_ON() owner, left = string.sub(t, 1, 32), string.sub(t, 45, 48) + 0 break
  --#include parts/pass_on.lua
end
if owner == string.sub(ARGV[1], 1, 32) then
  redis.call('ZREM', line, ARGV[1])
  update_marker(line, marker)
  return {1, ''}
end

-- The tokens that this library generates consist of 32 letters from g to v. Without the marker, an
-- owner of version 1.0 does not notice the queue either.
local function is_foreign()
  return not marker or owner and owner ~= REDLOCK_OWNER_READERS
    and (#owner ~= 32 or string.find(owner, '[^g-v]'))
end
return {0, string.format('%.0f ', left) .. (redis.call('ZRANK', line, ARGV[1]) or 0)
  .. (is_foreign() and ' 1' or ' 0')}
