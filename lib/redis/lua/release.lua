-- Release a lock: if the key has the caller's token, delete it or pass it on to a waiting client.
-- With a ticket, the caller also leaves the queue.
--
-- KEYS     1 lock
-- ARGV     1 owner token, 2 ticket (optional)
-- Returns  1   deleted
--          2   passed on
--          0   the key does not have this token
--          -1  there is no key, and no ticket was given

local key = KEYS[1]
local owner = redis.call('GET', key)
local line, done = key .. ':line', owner == ARGV[1] and redis.call('DEL', key) or 0
if done == 0 and not ARGV[2] then return owner and 0 or -1 end

-- Usually there is no queue, so we are done.
if redis.pcall('PTTL', line) == -2 then return done end

--#include parts/own_queue.lua
--#define LOCK_KEY KEYS[1]
--#define OWN_TICKET ARGV[2]
--#include parts/finish_release.lua
return done
