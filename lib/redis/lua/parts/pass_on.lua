-- Pass a free lock on to the first client in the queue that is still subscribed.
--
-- Needs:  line              the key of the queue
--         LOCK_KEY          the key of the lock
--         WHEN_PASSED_ON()  statements that end the loop; they can read the winning ticket, t
--
-- A ticket has the owner token in bytes 1-32, the channel in 33-44, the length of the reservation
-- in 45-48, and the client's own numbers from 49 on.

--#include parts/watchers.lua

-- The limit keeps a long queue of dead clients from blocking the server.
for _ = 1, 128 do
  local t = redis.pcall('ZPOPMIN', line)[1]
  if not t then break end

  -- n is the number of receivers, or true if the ticket is the caller's, which needs no message.
  local n = t == ARGV[1] or
    redis.pcall('PUBLISH', 'redlock:wake:' .. string.sub(t, 33, 44), 'y' .. string.sub(t, 49))

  -- If the client is still subscribed, reserve the lock under its token.
  if (n == true or type(n) == 'number' and n > 0 and n ~= WATCHERS)
      and not redis.pcall('PSETEX', LOCK_KEY, tonumber(string.sub(t, 45, 48)),
        string.sub(t, 1, 32)).err then
    -- That client may be suspended, so the next two check the lock after one or two reservations.
    for i, s in ipairs(redis.pcall('ZRANGE', line, 0, 1)) do
      redis.pcall('PUBLISH', 'redlock:wake:' .. string.sub(s, 33, 44),
        'n' .. string.sub(s, 49) .. i * string.sub(t, 45, 48))
    end
    WHEN_PASSED_ON()
  end
end
