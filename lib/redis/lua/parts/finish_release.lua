-- Finish a release that one DEL could not complete.
--
-- Needs:  key, LOCK_KEY  the key of the lock
--         line           the key of the queue
--         n              the result of deleting the lock together with the queue's marker: 2, an
--                        error, or false if the caller does not own the lock
-- Sets:   done           1 if the key was deleted, or 2 if it was passed on

if n == 2 then
  -- The marker existed, so there is a queue.
  done = 1
  --#define WHEN_PASSED_ON() done = 2 break
  --#include parts/pass_on.lua
elseif n then
  -- The user has no permission for the marker, so delete only the lock.
  done = redis.call('DEL', key)
end

-- The marker must exist for exactly as long as the queue.
local life = redis.pcall('PTTL', line)
if life == -2 then
  redis.pcall('DEL', key .. ':line:on')
elseif type(life) == 'number' and life > 0 then
  redis.pcall('PSETEX', key .. ':line:on', life, '')
end
