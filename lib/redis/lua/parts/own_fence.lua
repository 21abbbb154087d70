-- Returns the stored fencing token, which is 0 if there is none, or nil if the key has other data.
-- A token expires, and has 16 digits unless the server's clock shows a time before 2001.
local function read_fence(key)
  local text = redis.pcall('GET', key)
  if not text then return 0 end
  if type(text) == 'table' then
    -- Repeat a denied command with call(), so that the error has a line number.
    return not string.find(text.err, 'WRONGTYPE', 1, true) and redis.call('GET', key) or nil
  end
  if not string.find(text, '^%d+$') or redis.call('PTTL', key) < 0 then return nil end
  local is_time = #text == 16 or math.abs(text / 1e6 - redis.call('TIME')[1]) < 172800
  return is_time and tonumber(text) or nil
end
