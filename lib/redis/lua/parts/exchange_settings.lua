-- Record this client's settings, and read those of other clients. The key has one line for each
-- set of settings, the most recently seen first. lib/redis/mismatch_rules.h describes the format.
--
-- Needs:  SETTINGS     this client's settings, '' to only read, or nil to do nothing
--         CLIENT_NAME  who this client is
--         COMMON_KEY   the key that clients with any key format share, or ''
--         now, shown   the server's time in us, as a number and as a string
-- Sets:   came         since when this client's settings have been in use
--         others       the lines of other clients, followed by '?' if some may be missing

if SETTINGS then
  -- Use the common key if the user may. Before Redis 7, the only way to find out is to try it.
  local key, may = COMMON_KEY, redis.acl_check_cmd
  if key == '' or may and not may('SET', key, '')
    or not may and string.find((redis.pcall('GET', key) or {}).err or '', 'access') then
    key = KEYS[1] .. ':clients'
  end

  local text, kept, mine = redis.pcall('GET', key), {}, nil
  -- A time in the future was written while the clock was ahead, and counts as now.
  local function past(time) return time + 0 > now and shown or time end

  -- Find this client's line, and keep up to eight others that were seen in the last 24 hours.
  for line in string.gmatch(type(text) == 'string' and text or '', '[^\n]+') do
    local first, seen, used, who = string.match(line, '^(%d+) (%d+) (%d+ %d+ %S+ %S+) (%S+)$')
    if used == SETTINGS then
      mine = {came = past(first), ago = now - past(seen), last = not kept[1]}
    elseif used and #kept < 8 and #line < 7000 and now - past(seen) < 86400000000 then
      kept[#kept + 1] = table.concat({past(first), past(seen), used, who}, ' ')
    end
  end
  came, others = shown, table.concat(kept, '\n')
  -- A list that is full may have dropped a line.
  local all = #kept < 7

  if SETTINGS ~= '' then
    -- The settings count as new if they were unused for their maximum TTL, and other settings were
    -- recorded in the meantime.
    local ttl = string.match(SETTINGS, ' (%d+)') * 1000
    if mine and (mine.last or mine.ago < ttl) then came = mine.came end

    -- A recent line is not refreshed, so that most logins write nothing.
    if not mine or mine.ago > ttl / 8 then
      kept[8] = nil
      table.insert(kept, 1, table.concat({came, shown, SETTINGS, CLIENT_NAME}, ' '))
      all = not redis.pcall('SET', key, table.concat(kept, '\n'), 'PX', 86400000).err and all
    end
  end
  if not all then others = others .. '\n?' end
end
