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

-- Delete the lock together with the queue's marker. Usually there is no marker, so we are done.
local n = owner == ARGV[1] and redis.pcall('DEL', key, key .. ':line:on')
if n == 1 then return 1 end
if not n and not ARGV[2] then return owner and 0 or -1 end

local line, done = key .. ':line', 0
if ARGV[2] then redis.pcall('ZREM', line, ARGV[2]) end
--#define LOCK_KEY KEYS[1]
--#include parts/finish_release.lua
return done
