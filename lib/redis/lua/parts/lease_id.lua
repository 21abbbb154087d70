-- Returns the ID of the lease that has a key with this value (lib/core/keys/token_mark.h), or nil
-- if the value is not one that this library generates.
local function lease_id(value)
  if value == REDLOCK_OWNER_READERS then return RLK_LEASE_OF_READERS end
  local is_token = type(value) == 'string' and #value == 32 and not string.find(value, '[^g-v]')
  return is_token and string.sub(value, 1, 24) or nil
end
