-- Returns the value of a key that is as long as a token or the readers' value, or else nil. An
-- application's values may be very large, so the length is checked first.
local function read_short(key)
  local len = redis.pcall('STRLEN', key)
  -- Repeat a denied command with call(), so that the error has a line number.
  if type(len) == 'table' and not string.find(len.err, 'WRONGTYPE', 1, true) then
    redis.call('STRLEN', key)
  end
  return (len == 32 or len == #REDLOCK_OWNER_READERS) and redis.call('GET', key) or nil
end
