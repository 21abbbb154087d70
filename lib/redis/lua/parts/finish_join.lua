-- Pass the lock on if it is free, and return the reply of join.lua.
--
-- Needs:  parts/add_ticket.lua

if not owner then
  local token, ms = pass_on(KEYS[1])
  owner, left = token, ms or left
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
return must_wait(is_foreign())
