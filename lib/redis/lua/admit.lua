-- Let a new server vote at once, because an administrator vouches for it. This backdates born, but
-- only if the server looks new. lib/redis/admit.c describes the whole procedure.
--
-- KEYS     1 incarnation
-- ARGV     1 to 9 as for enrol.lua
--          10 how long a lease can last, in us
--          11 how far to backdate born, in us, or '' to write nothing
-- Returns  {born in us, the server's time in us, life}, or with one of these in place of born:
--          'votes'  the server already votes
--          'used'   it does not look new
--          'new'    it looks new, and nothing was written

--#include parts/incarnation.lua
--#include parts/evictions.lua

-- Returns whether data was lost since an earlier login. Call this after add_life().
local function has_lost_data(login, old, lives, verdict)
  local evictions = read_evictions(login)
  local evicted = old.born and (evictions.harmful ~= '0' or evictions.count ~= login.evicted)
  local reset_now = old.born and not verdict.kept
  local reset_before = lives.count > #lives.recent
  local deleted = not old.born and lives.usable and lives.text
  return reset_now or reset_before or deleted or evicted and login.evicted ~= ''
end

local longest_lease, backdate_by = ARGV[10], ARGV[11]
local old = read_incarnation()
if old.err then return old end
local login = read_login(old)
-- As in enrol.lua, a client without a run_id does not change an existing incarnation.
if old.born and login.run_id == '' then return {old.born, shown, ''} end

local lives = read_lives(old)
if lives.err then return lives end
local verdict = judge(login, old, lives)
-- The server may have been promoted since this client read INFO.
local promoted = promotion_differs(login, lives)
add_life(login, old, lives, verdict)

if old.born and verdict.born + longest_lease <= now then return {'votes', shown, ''} end
if promoted or has_lost_data(login, old, lives, verdict) then return {'used', shown, ''} end
if backdate_by == '' then return {'new', shown, ''} end
forget_evictions(login)
return store(login, old, lives, string.format('%.0f', now - backdate_by))
