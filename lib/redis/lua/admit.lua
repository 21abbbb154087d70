-- Let a new server vote at once, because an administrator vouches for it. This backdates born, but
-- only if the server looks new. lib/redis/admit.c describes the whole procedure.
--
-- KEYS     1 incarnation
-- ARGV     1 to 5 as for enrol.lua
--          6 how long a lease can last, in us
--          7 how far to backdate born, in us, or '' to write nothing
-- Returns  {born in us, the server's time in us, life}, or with one of these in place of born:
--          'votes'  the server already votes
--          'used'   it does not look new
--          'new'    it looks new, and nothing was written

--#include parts/now_us.lua
local shown, came, others, history = string.format('%.0f', now)
--#include parts/incarnation.lua
if was and born + ARGV[6] <= now then return {'votes', shown, ''} end
local changed = last and last ~= life and string.sub(last, 1, 8) == process
if was and not goes_on or changed or count > #lives or not was and allowed and list then
  return {'used', shown, ''}
end
if ARGV[7] == '' then return {'new', shown, ''} end
born = string.format('%.0f', now - ARGV[7])
--#include parts/remember.lua
