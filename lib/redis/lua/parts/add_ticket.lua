-- Add the caller's ticket to the queue, with the arguments of join.lua.
--
-- Needs:     line         the key of the queue
--            IS_READER    true or false
-- Declares:  owner, left  the lock's value and pttl
--            marker       as from read_marker()
--            position     the caller's, or nil if must_wait() has to look it up
--            must_wait(), and the functions of pass_on.lua

--#include parts/own_queue.lua

local owner = redis.pcall('GET', KEYS[1])
local left = redis.call('PTTL', KEYS[1])

-- A key of another type is a foreign lock, whose queue the caller does not join. Its pttl is
-- reported as -1 if it never expires, and as -2 otherwise.
local function wait_for_other_type()
  if not string.find(owner.err, 'WRONGTYPE', 1, true) then return owner end
  return {0, left == -1 and '-1 0 1' or '-2 0 1'}
end
if type(owner) == 'table' then return wait_for_other_type() end

local function is_other_data()
  if is_queue(line) then return false end
  -- A user that may not read the queue could not leave it either, so the script has to fail.
  local err = redis.pcall('ZRANGE', line, 0, 0).err
  if err and not string.find(err, 'WRONGTYPE', 1, true) then redis.call('ZRANGE', line, 0, 0) end
  return redis.call('PTTL', line) ~= -2
end

-- If the key of the queue has other data, the caller polls, as it does behind a foreign owner.
local function wait_without_queue()
  local token = string.sub(ARGV[1], 1, 32)
  if not owner then
    redis.call('PSETEX', KEYS[1], string.sub(ARGV[1], 45, 48) + 0, token)
  elseif owner ~= token and not (IS_READER and owner == REDLOCK_OWNER_READERS) then
    return {0, string.format('%.0f 0 1', left)}
  end
  return {1, ''}
end
if is_other_data() then return wait_without_queue() end

-- The queue outlives the lock, because waiting clients return when the lock must have expired. Its
-- TTL is never shortened, because a client that joined earlier may have been given a later time.
local marker, life = read_marker(line)
life = math.max(life or redis.call('PTTL', line), math.max(left, 0) + ARGV[3])
redis.call('ZADD', line, ARGV[2], ARGV[1])
redis.call('PEXPIRE', line, life)
-- The marker comes last, because nothing would delete one that a failure has left without a queue.
if marker then redis.call('PSETEX', line .. ':on', life, '') end

--#include parts/pass_on.lua
--#include parts/sweep.lua
local position = owner and sweep()

-- Returns the reply to a caller that has to wait. If dead tickets may remain, it is told that it is
-- first and that the lock is about to expire, so that it joins again at once.
local function must_wait(is_foreign)
  if spare == 0 then return {0, '1 0 0'} end
  position = position or redis.call('ZRANK', line, ARGV[1]) or 0
  return {0, string.format('%.0f %d %d', left, position, is_foreign and 1 or 0)}
end
