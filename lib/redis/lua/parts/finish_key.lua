-- finish_release.lua as a function, for scripts with several keys.
--
-- Needs:  parts/own_queue.lua

-- Returns 2 if the key was passed on, and otherwise @done, which is 1 if it was deleted.
local function finish(key, done, ticket)
  local line = key .. ':line'
  if redis.pcall('PTTL', line) == -2 then return done end
  --#define LOCK_KEY key
  --#define OWN_TICKET ticket
  --#include parts/finish_release.lua
  return done
end
