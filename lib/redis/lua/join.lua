-- Join the queue of a lock. If the lock is free, pass it on to the first waiting client.
--
-- KEYS     1 lock, 2 queue
-- ARGV     1 ticket, 2 start of the wait in us, 3 how many ms the queue outlives the lock
-- Returns  {1, ''}                       the key is reserved for the caller
--          {0, 'pttl position foreign'}  the caller must wait; foreign is 1 if the owner may
--                                        release the lock without notifying anyone

local line = KEYS[2]
--#define IS_READER false
--#include parts/add_ticket.lua
--#include parts/finish_join.lua
