-- Functions that notify the clients in a queue, and remove the tickets of dead ones.
--
-- Needs:     line   the key of the queue
-- Declares:  spare  how many more tickets the script may remove. The limit keeps a long queue of
--                   dead clients from blocking the server. It is negative if removing has failed.
--
-- A ticket has the owner token in bytes 1-32, the channel in 33-44, the length of the reservation
-- in 45-48, and the client's own numbers from 49 on.

local spare, watchers = 500, nil

-- Returns whether the ticket's client is subscribed, or nil if the user may not publish. Without a
-- letter, the message is an empty probe, which clients ignore.
local function notify(t, letter, ms)
  local n = redis.pcall('PUBLISH', 'redlock:wake:' .. string.sub(t, 33, 44),
    letter and letter .. string.sub(t, 49) .. (ms or '') or '')
  if type(n) ~= 'number' then return nil end
  if n == 0 then return false end
  -- The receivers include the subscribers of patterns, such as monitoring tools. A channel that no
  -- client uses has only those.
  watchers = watchers or redis.pcall('PUBLISH', 'redlock:wake:000000000000', '')
  return n ~= watchers
end

-- Like notify(), but removes the ticket of a client that is not subscribed, and then returns false.
local function stays(t, letter, ms)
  if notify(t, letter, ms) ~= false then return true end
  spare = redis.pcall('ZREM', line, t) == 1 and spare - 1 or -1
  return false
end

-- A reservation that is not confirmed expires silently, so the next two clients check the lock
-- after one or two reservations.
local function alert_next(ms)
  local live = 0
  repeat
    local before = spare
    for _, t in ipairs(redis.pcall('ZRANGE', line, live, 1)) do
      if spare > 0 and stays(t, 'n', (live + 1) * ms) then live = live + 1 end
    end
  until spare == before
end

-- Reserve a free lock for the first client that is still subscribed. Returns its token and the
-- length of the reservation, or nothing. The caller's own ticket, ARGV[1], needs no message.
local function pass_on(lock)
  while spare > 0 do
    local t = redis.pcall('ZPOPMIN', line)[1]
    if not t then return end
    local token, ms = string.sub(t, 1, 32), tonumber(string.sub(t, 45, 48))
    if (t == ARGV[1] or notify(t, 'y')) and not redis.pcall('PSETEX', lock, ms, token).err then
      alert_next(ms)
      return token, ms
    end
    spare = spare - 1
  end
end
