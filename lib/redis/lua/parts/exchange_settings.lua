-- Record this client's settings and its notice, and read those of other clients. The key has one
-- line for each set of settings, the most recently seen first. docs/protocol.md has the format.
--
-- Needs: now, shown  the server's time in us, as a number and as a string

local NOTICE = '/notice=([%x_]+):(%a):(%d+):(%d+)'

-- A time in the future was written while the clock was ahead, and counts as now.
local function past(time) return time + 0 > now and shown or time end

local function max_ttl_us(settings) return string.match(settings, ' (%d+)') * 1000 end

-- Removes the notices that have expired, and those of the client with this id.
local function prune(who, id)
  return (string.gsub(who, NOTICE, function(of, _, ends)
    if of == id or ends * 1000 <= now then return '' end
  end))
end

-- Returns the line with these settings, the others that were seen in the last 24 hours, and the
-- time by which the leases of all recorded clients have expired, which is 0 without any.
local function read_records(text, settings, withdrawn)
  local mine, kept, busy_until = nil, {}, 0
  for line in string.gmatch(text, '[^\n]+') do
    local first, seen, used, who = string.match(line, '^(%d+) (%d+) (%d+ %d+ %S+ %S+) (%S+)$')
    if used == settings then
      mine = {came = past(first), ago = now - past(seen), last = not kept[1],
        notices = string.match(prune(who, withdrawn), '/notice=.*')}
    elseif used and #kept < 8 and #line < 7000 and now - past(seen) < 86400000000 then
      kept[#kept + 1] = table.concat({past(first), past(seen), used, prune(who, withdrawn)}, ' ')
    end
    -- A client that takes locks refreshes its line within half of its maximum TTL, plus a second.
    if used then busy_until = math.max(busy_until, past(seen) + 1.6 * max_ttl_us(used) + 2e6) end
  end
  return mine, kept, busy_until
end

-- Returns the notices of a line with this one among them. Clients that are closing, and those that
-- find no room, share a notice of each kind, which none of them can withdraw.
local function post(notices, notice, room)
  local id, kind, ends = notice.id, '%a', math.ceil(now / 1000) + notice.ms
  if notice.is_last or #notices > room and not string.find(notices, id, 1, true) then
    id, kind = '_', notice.kind
  end
  local pattern = '/notice=' .. id .. ':(' .. kind .. '):(%d+):(%d+)'
  local old_kind, old_ends, old_ttl = string.match(notices, pattern)
  if old_kind ~= notice.kind then old_ends, old_ttl = 0, 0 end
  if old_ends + 0 >= ends and old_ttl + 0 >= notice.ttl then return notices end
  -- The slack saves most refreshes a write.
  ends = math.max(ends + math.min(notice.ms / 4, 5000), old_ends)
  return string.gsub(notices, pattern, '') .. string.format('/notice=%s:%s:%.0f:%.0f', id,
    notice.kind, ends, math.max(notice.ttl, old_ttl))
end

-- Makes room by dropping the oldest line, or better one without a notice. A server that evicts keys
-- could take the records too, unless they have no TTL.
local function write_records(key, line, others, evicts)
  local lines, oldest = {line, unpack(others)}, 9
  while oldest > 2 and string.find(lines[oldest] or '', '/notice=') do oldest = oldest - 1 end
  if lines[9] then table.remove(lines, string.find(lines[oldest], '/notice=') and 9 or oldest) end
  local text = table.concat(lines, '\n')
  if evicts then return not redis.pcall('SET', key, text).err end
  return not redis.pcall('SET', key, text, 'PX', 86400000).err
end

-- Returns since when the settings have been in use. They count as new if they were unused for their
-- maximum TTL, and other settings were recorded in the meantime.
local function since(mine, settings)
  return mine and (mine.last or mine.ago < max_ttl_us(settings)) and mine.came or shown
end

-- Returns the records, and whether the key may be written, because it has no other data.
local function read_text(key)
  local text = redis.pcall('GET', key)
  if type(text) ~= 'string' then return '', not text end
  return text, string.find(text, '%d+ %d+ %d+ %d+ %S+ %S+ %S') ~= nil
end

-- A recent line is not refreshed, so that most exchanges write nothing.
local function is_recent(mine, settings)
  return mine and mine.ago <= max_ttl_us(settings) / 8
end

-- Returns the notices that this client's line should have, and whether it has them already.
local function notices_for(mine, settings, notice)
  local old = mine and mine.notices or ''
  if not notice.id or notice.kind == 'n' then return old, true end
  local notices = post(old, notice, 3000 - #settings)
  return notices, notices == old
end

local function exchange_in(key, client, notice)
  local text, is_own = read_text(key)
  local withdrawn = (notice.kind == 'n' or notice.is_last) and notice.id
  local mine, kept, busy_until = read_records(text, client.settings, withdrawn)
  local others = table.concat(kept, '\n')
  if client.settings == '' then return shown, others, busy_until end

  local came = since(mine, client.settings)
  local notices, is_posted = notices_for(mine, client.settings, notice)
  local is_current = is_posted and is_recent(mine, client.settings)
    and not (withdrawn and string.find(text, '=' .. withdrawn, 1, true))
  local line = table.concat({came, shown, client.settings, client.name .. notices}, ' ')
  if is_current or is_own and write_records(key, line, kept, client.evicts) then
    return came, others, busy_until
  end
  return came, others .. '\n?', now
end

-- Returns whether the user may use this key. Before Redis 7, the only way to find out is to try it.
local function may_use(key)
  if redis.acl_check_cmd then return redis.acl_check_cmd('SET', key, '') end
  return not string.find((redis.pcall('GET', key) or {}).err or '', 'access')
end

-- Takes the arguments of clients.lua. Returns since when this client's settings have been in use;
-- the lines of other clients, followed by '?' if this client's could not be stored; and whether the
-- records show that no lease can be valid.
local function exchange_settings(settings, name, common_key, evicts, notice)
  local client = {settings = settings, name = name, evicts = evicts == '1'}
  local own_key = KEYS[1] .. ':clients'
  local came, others, busy_until = exchange_in(own_key, client, notice or {})
  if common_key ~= '' and common_key ~= own_key and may_use(common_key) then
    local _, more, common_until = exchange_in(common_key, client, {})
    others = more .. '\n' .. others
    -- A key without records may have been evicted.
    busy_until = math.min(busy_until, common_until) > 0 and math.max(busy_until, common_until) or 0
  end
  return came, others, busy_until > 0 and busy_until < now
end
