-- Report who holds a lock, and how many clients wait for it.
--
-- KEYS     1 lock, 2 queue
-- Returns  {owner, pttl, waiting [, type]}
--          owner    the first 256 bytes of the owner token, or nil
--          waiting  at most 1000, or -1 if the user lacks the permissions to wait in the queue
--          type     only for a key that is not a string: see owner_of()

--#include parts/owner_of.lua

local owner, kind = owner_of(KEYS[1])
-- Repeat a failed GET with call(), so that the error has a line number.
if type(owner) == 'table' then owner = redis.call('GET', KEYS[1]) end

local line = redis.pcall('ZRANGE', KEYS[2], 0, 999)
-- Clients that poll beside other data are not counted, but they have the permissions.
if line[1] and not is_queue(KEYS[2]) or string.find(line.err or '', 'WRONGTYPE', 1, true) then
  line = {}
end
-- No client subscribes to this channel. The message only tests the permission.
local call = redis.pcall('PUBLISH', 'redlock:wake:', '')
return {owner and string.sub(owner, 1, 256), redis.call('PTTL', KEYS[1]),
  (line.err or type(call) ~= 'number') and -1 or #line, kind}
