-- List the clients that hold a resource or wait for it.
--
-- KEYS     1 lock
-- ARGV     1 the length of the key format's suffix, 2 any value if only permits matter (optional)
-- Returns  0 if only permits matter, and EXISTS has found none; or else a string with these lines:
--          h 0 <ms left> <digest> <head>      the holder of the lock
--          r 0 <ms left> <digest> <head>      a reader; at most 100 lines
--          p <i> <ms left> <digest> <head>    the holder of permit i of the semaphore
--          w 0 <since, us> <digest> <head>    a client in the queue; at most 100 lines
--          n <readers> <waiting clients>      the totals; always the last line

--#include parts/owner_of.lua

local out, queue, readers = {}, {}, 0

-- Add a line without revealing the token. The digest, 8 digits of its SHA-1, tells leases apart.
-- The head is the first 16 letters, which identify the client (lib/client/identity.h). For another
-- library's token, it is the first half, but at most 8 bytes.
local function tell(kind, number, ms, token)
  local ours = #token == 32 and not string.find(token, '[^g-v]')
  local head = string.sub(token, 1, ours and 16 or math.min(8, math.floor(#token / 2)))
  out[#out + 1] = string.format('%s %d %.0f %s %s', kind, number, ms,
    string.sub(redis.sha1hex(token), 1, 8), (string.gsub(head, '[^!-~]', '?')))
end

-- Add the holder of a lock or permit, and return its owner. Only the longest queue is kept,
-- because a client that waits for a permit is in the queue of every permit.
local function look(kind, number, key)
  local owner = owner_of(key)
  if type(owner) ~= 'string' or owner == REDLOCK_OWNER_QUEUE then return owner end
  local line = redis.pcall('ZRANGE', key .. ':line', 0, 999, 'WITHSCORES')
  if #line > #queue and is_queue(key .. ':line') then queue = line end
  if owner ~= REDLOCK_OWNER_READERS then tell(kind, number, redis.call('PTTL', key), owner) end
  return owner
end

local key = KEYS[1]
local owner = look('h', 0, key)
if type(owner) == 'table' then return owner end

-- The readers whose leases have not expired.
local function look_at_readers()
  --#include parts/now_ms.lua
  local set = redis.call('ZRANGE', key .. ':readers', 0, 999, 'WITHSCORES')
  for i = 1, #set, 2 do
    if set[i + 1] - now > 0 then
      readers = readers + 1
      if readers <= 100 then tell('r', 0, set[i + 1] - now, set[i]) end
    end
  end
end
if owner == REDLOCK_OWNER_READERS then look_at_readers() end

-- The key of permit i has '#i' between the name and the key format's suffix.
local at = #key - ARGV[1]
local name, tail, permits = string.sub(key, 1, at) .. '#', string.sub(key, at + 1), {}
for i = 0, 63 do permits[i + 1] = name .. i .. tail end

-- Most names have no permits. If the user may run EXISTS, one command shows that.
local function may_have_permits()
  local may = redis.acl_check_cmd
  may = may and select(2, pcall(may, 'EXISTS', unpack(permits))) == true
  return not may or redis.pcall('EXISTS', unpack(permits)) ~= 0
end
if may_have_permits() then
  for i = 0, 63 do look('p', i, permits[i + 1]) end
elseif ARGV[2] then
  return 0
end

for i = 1, math.min(#queue, 200), 2 do tell('w', 0, queue[i + 1], string.sub(queue[i], 1, 32)) end
out[#out + 1] = string.format('n %d %d', readers, #queue / 2)
return table.concat(out, '\n')
