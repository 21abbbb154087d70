-- Returns the result of GET, which may be an error. However, a key of another type that expires
-- counts as another library's lock. For such a key, it returns REDLOCK_OWNER_OTHER_TYPE and the
-- type, which is '' if the user may not run TYPE. For the queue of another lock, it returns
-- REDLOCK_OWNER_QUEUE and RLK_TYPE_QUEUE.
--#include parts/is_queue.lua
local function owner_of(key)
  local owner, may = redis.pcall('GET', key), redis.acl_check_cmd
  if type(owner) ~= 'table' or not string.find(owner.err, 'WRONGTYPE', 1, true)
    or redis.call('PTTL', key) < 0 then return owner end
  if string.sub(key, -5) == ':line' and is_queue(key) then
    return REDLOCK_OWNER_QUEUE, RLK_TYPE_QUEUE
  end

  -- Check the permission first, because a denied command affects "loaded" in enrol.lua.
  may = not may or select(2, pcall(may, 'TYPE', key)) == true
  return REDLOCK_OWNER_OTHER_TYPE, may and redis.pcall('TYPE', key).ok or ''
end
