-- Records when clients have noticed that the server evicted keys, for lib/core/erasure.c.
--
-- The server only counts evictions, so the first login that finds a new count supplies the time.
-- The record takes the place of the history in KEYS[1]:ran, which has a count too, and is of no use
-- after an eviction. It has no TTL, so the volatile-* policies do not evict it:
--
--   evicted <process> <count> <noticed> <harmful>
--
-- noticed is when the count was last seen to change. harmful is the last such time at which a lease
-- may have been valid. Both are 0 for evictions from before born.
--
-- Needs: parts/incarnation.lua

-- Returns the stored count and times. A count is only valid for the process that has counted it.
local function read_evictions(login)
  local key = KEYS[1] .. ':ran'
  local text = is_allowed('GET', key) and redis.pcall('GET', key)
  if type(text) ~= 'string' then text = '' end
  local process, count, noticed, harmful = string.match(text, '^evicted (%S*) (%d+) (%d+) (%d+)$')
  if not process then
    process, count = string.match(text, '^(%S*):%d+' .. string.rep(' %d+', 10) .. ' (%d+)')
  end
  local is_counted = process and string.sub(process, 1, 8) == login.process
  return {count = is_counted and count or '0', noticed = noticed or '0', harmful = harmful or '0'}
end

-- Returns whether the record was stored.
local function store_evictions(login, record)
  local key = KEYS[1] .. ':ran'
  local text = table.concat(
    {'evicted', login.process, login.evicted, record.noticed, record.harmful}, ' ')
  return is_allowed('GET', key) and is_allowed('SET', key, '')
    and not redis.pcall('SET', key, text).err
end

-- Records that the evictions so far cannot have hit a lock, because born has just been set.
local function forget_evictions(login)
  local record = read_evictions(login)
  if login.evicted ~= '' and (login.evicted ~= record.count or record.noticed ~= '0') then
    store_evictions(login, {noticed = '0', harmful = '0'})
  end
end

-- Returns the record, brought up to date, and whether that could not be stored. is_idle says that
-- no lease can be valid.
local function update_evictions(login, is_idle)
  local record = read_evictions(login)
  local is_new = login.evicted ~= record.count
  -- A time in the future was written while the clock was ahead, and counts as now.
  local is_ahead = tonumber(record.noticed) > now
  if login.evicted == '' or not is_new and not is_ahead then return record, false end

  -- If the count has fallen to 0, it was reset. That can hide evictions only if memory was full.
  if is_ahead or login.evicted ~= '0' or login.was_full then
    record.noticed = shown
    if is_ahead or not is_idle then record.harmful = shown end
  end
  return record, not store_evictions(login, record)
end
