-- Join the queue of each of several locks, or of one of them, as join.lua does.
--
-- KEYS     the locks
-- ARGV     1 to 3 as for join.lua, 4 the number of the only key to wait for, or '0' for all
-- Returns  {1, ''}  those keys are reserved for the caller
--          {0, 'pttl position foreign', reserved, shared}
--                   the caller must wait, and gets the worst values among the other keys; reserved
--                   has a bit for each key that is reserved, and shared for each that readers hold

--#include parts/ticket_for.lua
--#include parts/longer.lua

local function join(KEYS, ARGV)
  --#include join.lua
end

local reserved, shared = 0, 0
local longest, last, any_foreign = nil, 0, 0

local function note_place(key, bit, text)
  local ms, position, foreign = string.match(text, '(%S+) (%d+) (%d)')
  longest = longer(longest, ms + 0)
  last, any_foreign = math.max(last, position), math.max(any_foreign, foreign)
  if redis.pcall('GET', key) == REDLOCK_OWNER_READERS then shared = shared + bit end
end

for i, key in ipairs(KEYS) do
  if ARGV[4] == '0' or ARGV[4] + 0 == i then
    local reply = join({key, key .. ':line'}, {ticket_for(ARGV[1], i), ARGV[2], ARGV[3]})
    if reply.err then return reply end
    if reply[1] == 1 then
      reserved = reserved + 2 ^ (i - 1)
    else
      note_place(key, 2 ^ (i - 1), reply[2])
    end
  end
end
if not longest then return {1, ''} end
return {0, string.format('%.0f %d %d', longest, last, any_foreign), reserved, shared}
