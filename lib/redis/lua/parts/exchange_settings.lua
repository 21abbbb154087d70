-- Record this client's settings, and read those of other clients. The key has one line for each
-- set of settings, the most recently seen first. lib/redis/mismatch_rules.h describes the format.
--
-- Needs: now, shown  the server's time in us, as a number and as a string

-- A time in the future was written while the clock was ahead, and counts as now.
local function past(time) return time + 0 > now and shown or time end

local function max_ttl_us(settings) return string.match(settings, ' (%d+)') * 1000 end

-- Returns the line with these settings, up to eight others that were seen in the last 24 hours, and
-- the time by which the leases of all recorded clients have expired, which is 0 without any.
local function read_records(key, settings)
  local text, mine, kept, busy_until = redis.pcall('GET', key), nil, {}, 0
  for line in string.gmatch(type(text) == 'string' and text or '', '[^\n]+') do
    local first, seen, used, who = string.match(line, '^(%d+) (%d+) (%d+ %d+ %S+ %S+) (%S+)$')
    if used == settings then
      mine = {came = past(first), ago = now - past(seen), last = not kept[1]}
    elseif used and #kept < 8 and #line < 7000 and now - past(seen) < 86400000000 then
      kept[#kept + 1] = table.concat({past(first), past(seen), used, who}, ' ')
    end
    -- A client that takes locks refreshes its line within half of its maximum TTL, plus a second.
    if used then busy_until = math.max(busy_until, past(seen) + 1.6 * max_ttl_us(used) + 2e6) end
  end
  return mine, kept, busy_until
end

-- A server that evicts keys could take the records too, unless they have no TTL.
local function write_records(key, lines, evicts)
  local text = table.concat(lines, '\n')
  if evicts then return not redis.pcall('SET', key, text).err end
  return not redis.pcall('SET', key, text, 'PX', 86400000).err
end

local function exchange_in(key, settings, client_name, evicts)
  local mine, kept, busy_until = read_records(key, settings)
  local came, others = shown, table.concat(kept, '\n')
  -- A list that is full may have dropped a line.
  local all = #kept < 7

  if settings ~= '' then
    -- The settings count as new if they were unused for their maximum TTL, and other settings were
    -- recorded in the meantime.
    local ttl = max_ttl_us(settings)
    if mine and (mine.last or mine.ago < ttl) then came = mine.came end

    -- A recent line is not refreshed, so that most logins write nothing.
    if not mine or mine.ago > ttl / 8 then
      kept[8] = nil
      table.insert(kept, 1, table.concat({came, shown, settings, client_name}, ' '))
      if not write_records(key, kept, evicts) then all, busy_until = false, now end
    end
  end
  return came, all and others or others .. '\n?', busy_until
end

-- Returns whether the user may use this key. Before Redis 7, the only way to find out is to try it.
local function may_use(key)
  if redis.acl_check_cmd then return redis.acl_check_cmd('SET', key, '') end
  return not string.find((redis.pcall('GET', key) or {}).err or '', 'access')
end

-- Takes the four arguments of clients.lua. Returns since when this client's settings have been in
-- use; the lines of other clients, followed by '?' if some may be missing; and whether the records
-- show that no lease can be valid.
local function exchange_settings(settings, client_name, common_key, evicts)
  local own_key = KEYS[1] .. ':clients'
  local key = common_key ~= '' and may_use(common_key) and common_key or own_key
  local came, others, busy_until = exchange_in(key, settings, client_name, evicts == '1')
  -- Named users see only the other key. The leading zero tells them not to compare this line.
  if key ~= own_key then
    local marked = string.gsub(settings, ' 0?', ' 0', 1)
    local _, _, own_busy_until = exchange_in(own_key, marked, client_name, evicts == '1')
    -- A key without records may have been evicted.
    if busy_until > 0 and (own_busy_until == 0 or own_busy_until > busy_until) then
      busy_until = own_busy_until
    end
  end
  return came, others, busy_until > 0 and busy_until < now
end
