-- Determines born: the time since which the server has kept all its data, in us on its own clock.
--
-- KEYS[1] holds the incarnation, <run_id>:<born>:<synced>. It names the server process that clients
-- last logged in to, and synced is 1 if every write was on disk before its reply.
--
-- The data can be replaced while the process stays the same: a promoted replica has another
-- server's copy, and an old file may be restored. So KEYS[1]:lives lists the lives of the data. A
-- life is a process that clients have logged in to, together with its latest promotion. The key
-- holds the first life since born, the number of lives there have ever been, and the last eight.
-- Clients that know only the first key do not touch the second.
--
-- born is reset to the current time if there is no incarnation, or if:
--   - the process has changed, unless all writes were synced, still are, and have been loaded;
--   - the process was promoted after the last life in the list, or the list is empty;
--   - the client has seen a life of this data that is not listed, so the data was rolled back.
-- The list then starts over too, so that other clients do not reset born for the same reason.

local old = redis.call('GET', KEYS[1]) or ''
local run, was, synced = string.match(old, '^(.-):(%d+):(%d)$')
if was and was + 0 > now then was = shown end
if was and ARGV[1] == '' then return {was, shown, '', came, others} end
local list, lives = redis.pcall('GET', KEYS[1] .. ':lives'), {}
local allowed = type(list) ~= 'table'
for word in string.gmatch(was and allowed and list or '', '%S+') do lives[#lives + 1] = word end
local first, count = table.remove(lives, 1), tonumber(table.remove(lives, 1) or 0)
local process, last = string.sub(ARGV[1], 1, 8), lives[#lives]
local life = process .. ARGV[4]
local origin, number, seen, ago = string.match(ARGV[5], '^(%S+) (%d+) (%S+) ?(%d*)$')
local back = origin and origin == first and
  (number + 0 > count or (lives[#lives - count + number] or seen) ~= seen)
local promoted = ARGV[4] ~= '' and allowed and
  (not last or last ~= life and string.sub(last, 1, 8) == process)
local whole = run == ARGV[1] or synced == '1' and ARGV[2] == '1' and ARGV[3] == '1'
local goes_on = was and whole and not back and not promoted
local born = goes_on and was or shown
if was and not goes_on then count = math.max(count, 1) end
if not goes_on or not first then first, lives = life, {} end
if lives[#lives] ~= life then
  count = count + 1
  lives[#lives + 1] = life
  if #lives > 8 then table.remove(lives, 1) end
end
