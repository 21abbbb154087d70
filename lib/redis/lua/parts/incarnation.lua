-- Determines born: the time since which the server has kept all its data, in us on its own clock.
--
-- KEYS[1] holds the incarnation, <run_id>:<born>:<synced>. It names the server process that clients
-- last logged in to, and synced is 1 if every write was on disk before its reply.
--
-- The data can be replaced while the process stays the same: a promoted replica has another
-- server's copy, and an old file may be restored. So KEYS[1]:lives lists the lives of the data. A
-- life is a process that clients have logged in to, together with its latest promotion. The key
-- holds the first life since born, followed by '@' and the number of its database; the number of
-- lives there have ever been; and the last eight. Clients that know only the first key do not touch
-- the second.
--
-- born is reset to the current time if there is no incarnation, or if:
--   - the process has changed, unless all writes were synced, still are, and have been loaded;
--   - the process was promoted after the last life in the list, or the list is empty;
--   - the client has seen a life of this data that is not listed, so the data was rolled back;
--   - the list began in another database, with which this one was swapped.
-- The list then starts over too, so that other clients do not reset born for the same reason.

--#include parts/now_us.lua
local shown = string.format('%.0f', now)

-- Returns whether the user may run this command. Trying it is not harmless, because a denied
-- command affects "loaded" in enrol.lua. The check exists since Redis 7, and raises an error for a
-- renamed command.
local function is_allowed(...)
  return not redis.acl_check_cmd or select(2, pcall(redis.acl_check_cmd, ...)) == true
end

-- Returns whether a result of GET allows KEYS[1]:ran to be written. parts/history.lua and
-- parts/evictions.lua have its two forms.
local function is_own_record(text)
  return not text or type(text) == 'string'
    and (string.find(text, '^%S*:%d+ %d') or string.find(text, '^evicted %S* %d+ %d+ %d+'))
end

-- Returns the run_id, which a script may see although a proxy hides it from the client.
local function find_run_id()
  local info = is_allowed('INFO') and redis.pcall('INFO', 'server')
  return type(info) == 'string' and string.match(info, '\nrun_id:(%w+)')
end

-- Returns a name for a process without a run_id, which ends in '~'. Its start time is exact only to
-- two seconds, so a stored one that is so close names the same process.
local function make_up_run_id(identity, stored)
  local uptime = tonumber(identity)
  if not uptime then return string.sub(identity, 2) .. '~' end
  local start = math.max(math.floor(now / 1e6) - uptime, 0)
  local stored_start = tonumber(string.match(stored, '^(%x+)~$') or '', 16)
  if stored_start and math.abs(stored_start - start) <= 2 then return stored end
  return string.format('%08x~', start)
end

-- Returns the name of the process, or '' if it has none that other clients would agree on.
local function identify(stored)
  if ARGV[1] ~= '' or ARGV[9] == '' then return ARGV[1] end
  local is_real = string.find(stored, '[^~]$')
  return find_run_id() or is_real and '' or make_up_run_id(ARGV[9], stored)
end

-- Parses what the client knows from the nine arguments that enrol.lua describes.
local function read_login(old)
  local login = {run_id = identify(old.run_id or ''), synced = ARGV[2], loaded = ARGV[3],
    promotion = ARGV[4], database = ARGV[6], evicted = ARGV[7]}
  login.was_full = string.find(ARGV[8], 'f')
  login.process = string.sub(login.run_id, 1, 8)
  login.life = login.process .. login.promotion

  -- An append-only file that was abandoned still says that it has every write, and nothing can
  -- correct that. So the incarnation keeps saying so too, and clients do not let the server vote.
  if string.find(ARGV[8], 'a') and old.synced == '1' and old.run_id == login.run_id then
    login.synced, login.unsynced = '1', true
  end

  -- The life that the client saw last: the first life of that list, its number, and its name.
  local first, number, life, ago = string.match(ARGV[5], '^(%S+) (%d+) (%S+) ?(%d*)$')
  login.seen = {first = first, number = tonumber(number), life = life, ago = tonumber(ago) or 0}
  return login
end

-- Returns the script's reply if the server cannot vote without overwriting this key.
local function other_data(key)
  return {err = "OTHERDATA the key '" .. key .. "' holds other data"}
end

-- Returns whether a result of GET for KEYS[1]:lives shows something other than lives.
local function is_other_than_lives(text)
  if type(text) == 'table' then return string.find(text.err, 'WRONGTYPE', 1, true) end
  return text and not string.find(text, '^%S* %d+ ')
end

-- Returns the stored incarnation. Its born is nil if the key is missing, or has been set by a trial
-- (see encode.c). If the key has other data, err is the script's reply.
local function read_incarnation()
  local text = redis.call('GET', KEYS[1]) or ''
  local run_id, born, synced = string.match(text, '^(.-):(%d+):(%d)$')
  if not born and text ~= '' and text ~= 'redlock:trial' then
    return other_data(KEYS[1])
  end
  -- A born in the future was written while the clock was ahead, and counts as now.
  local counted = born and tonumber(born) > now and shown or born
  return {text = text, run_id = run_id, born = counted, stored_born = born, synced = synced}
end

-- Returns the stored lives, which count only together with an incarnation. They are not usable if
-- the user has no permission for their key. If it has other data, err is the script's reply.
local function read_lives(old)
  local text, recent = redis.pcall('GET', KEYS[1] .. ':lives'), {}
  if is_other_than_lives(text) then return other_data(KEYS[1] .. ':lives') end
  local usable = type(text) ~= 'table'
  if old.born and usable and text then
    for word in string.gmatch(text, '%S+') do recent[#recent + 1] = word end
  end
  local first = table.remove(recent, 1)
  local count = tonumber(table.remove(recent, 1) or 0)
  return {text = text, usable = usable, first = first, count = count, recent = recent}
end

-- Returns whether the client has seen a life of this data that the server no longer lists.
local function was_rolled_back(login, lives)
  local seen = login.seen
  if not seen.first or seen.first ~= lives.first then return false end
  if seen.number > lives.count then return true end
  -- A life that is older than the last eight cannot be compared.
  local listed = lives.recent[#lives.recent - lives.count + seen.number]
  return listed ~= nil and listed ~= seen.life
end

local function was_swapped(login, lives)
  local database = string.match(lives.first or '', '@(%d+)$')
  return database and database ~= login.database
end

-- Returns whether the last listed life has the same process, but another promotion.
local function promotion_differs(login, lives)
  local last = lives.recent[#lives.recent]
  return last and last ~= login.life and string.sub(last, 1, 8) == login.process
end

-- Returns whether the process has been a replica since the last listed life. If the list is empty,
-- any promotion counts.
local function was_promoted(login, lives)
  return login.promotion ~= '' and lives.usable
    and (#lives.recent == 0 or promotion_differs(login, lives))
end

-- Returns whether this is the same process, or one that has loaded every write of its predecessor.
-- A client without a run_id takes over an incarnation that names no process, because it also counts
-- from the start of the process: see lib/core/guard/uptime.h.
local function has_all_writes(login, old)
  return old.run_id == login.run_id or old.run_id == '' and ARGV[1] == ''
    or old.synced == '1' and login.synced == '1' and login.loaded == '1'
end

-- Decides whether the server has kept its data, and with it its born.
local function judge(login, old, lives)
  local rolled_back = was_rolled_back(login, lives) or was_swapped(login, lives)
  local kept = old.born and has_all_writes(login, old)
    and not rolled_back and not was_promoted(login, lives)
  return {kept = kept, rolled_back = rolled_back, born = kept and old.born or shown}
end

-- Makes the current life the last one in lives. The count continues when the list starts over, so a
-- count above the length of the list shows that the server is not new.
local function add_life(login, old, lives, verdict)
  if old.born and not verdict.kept then lives.count = math.max(lives.count, 1) end
  if not verdict.kept or not lives.first then
    lives.first, lives.recent = login.life .. '@' .. login.database, {}
  end
  if lives.recent[#lives.recent] ~= login.life then
    lives.count = lives.count + 1
    table.insert(lives.recent, login.life)
    if #lives.recent > 8 then table.remove(lives.recent, 1) end
  end
end

-- Writes the incarnation and the lives if either has changed. Returns {born, now, life}, where life
-- is '' if the lives could not be stored, or an error.
--
-- Two writes in one script become a transaction in the append-only file, as most locks do. A server
-- that skips transactions when it loads the file thus loses the incarnation along with the locks.
local function store(login, old, lives, born)
  local text = login.run_id .. ':' .. born .. ':' .. login.synced
  local head = lives.first .. ' ' .. lives.count .. ' '
  local list = head .. table.concat(lives.recent, ' ')
  local listed = lives.usable
  if text ~= old.text or lives.usable and list ~= lives.text then
    -- A server that is out of memory keeps the old values. That is safe, because each client then
    -- counts from its own login.
    local result = redis.pcall('SET', KEYS[1], text)
    if result.err and not string.find(result.err, 'OOM', 1, true) then return result end
    if result.err then login.stale_born = old.stored_born end
    listed = not redis.pcall('SET', KEYS[1] .. ':lives', list).err
    -- If the second write failed, repeat the first, so that there still is a transaction.
    if not listed then redis.pcall('SET', KEYS[1], text) end
  end
  return {born, shown, listed and head .. login.life or ''}
end
