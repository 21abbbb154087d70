-- Report who holds a lock, and how many clients wait for it.
--
-- KEYS     1 lock, 2 queue
-- ARGV     1 any value if the queue of a free lock does not matter (optional)
-- Returns  0 for such a lock, or else {owner, pttl, waiting [, type]}
--          owner    the first 256 bytes of the owner token, or nil
--          waiting  at most 1000, or -1 if the user lacks the permissions to wait in the queue
--          type     only for a key that is not a string: see owner_of()

if ARGV[1] and not redis.pcall('GET', KEYS[1]) then return 0 end

--#include parts/owner_of.lua

local owner, kind = owner_of(KEYS[1])
-- Repeat a failed GET with call(), so that the error has a line number.
if type(owner) == 'table' then owner = redis.call('GET', KEYS[1]) end

local function count_waiting()
  local line = redis.pcall('ZRANGE', KEYS[2], 0, 999)
  -- Clients that poll beside other data are not counted, but they have the permissions.
  if line[1] and not is_queue(KEYS[2]) or string.find(line.err or '', 'WRONGTYPE', 1, true) then
    line = {}
  end
  -- No client subscribes to this channel. The message only tests the permission.
  local call = redis.pcall('PUBLISH', 'redlock:wake:', '')
  return (line.err or type(call) ~= 'number') and -1 or #line
end
return {owner and string.sub(owner, 1, 256), redis.call('PTTL', KEYS[1]), count_waiting(), kind}
