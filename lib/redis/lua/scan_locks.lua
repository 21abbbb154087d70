-- Search one batch of the server's keys for locks of this library.
--
-- KEYS     1 incarnation
-- ARGV     1 the length of the key format's suffix, 2 SCAN cursor
-- Returns  a string: the next cursor and a space, and then for each lock the ID of its lease, the
--          length of its name, a space and the name

--#include parts/key_format.lua
--#include parts/lease_id.lua
--#include parts/read_short.lua

local function literal(text) return (string.gsub(text, '[%*%?%[%]\\]', '\\%0')) end

-- Returns nil if the names have more than this many bytes.
local function scan(count, room)
  local found = redis.call('SCAN', ARGV[2], 'MATCH', literal(prefix) .. '?*' .. literal(suffix),
    'COUNT', count)
  local out = {found[1] .. ' '}
  for _, key in ipairs(found[2]) do
    local id = lease_id(read_short(key))
    if id and redis.call('PTTL', key) >= 0 then
      local name = string.sub(key, #prefix + 1, #key - #suffix)
      out[#out + 1], room = id .. #name .. ' ' .. name, room - #name
      if room < 0 then return nil end
    end
  end
  return table.concat(out)
end

-- A name can have 64 KiB, and a thousand of those would exceed the client's limit for a reply.
return scan(1000, 1000000) or scan(10, math.huge)
