-- Records when clients have noticed that the server evicted keys, for lib/core/guard/erasure.c.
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
    and is_own_record(redis.pcall('GET', key)) and not redis.pcall('SET', key, text).err
end

-- Records that the evictions so far cannot have hit a lock, because born has just been set.
local function forget_evictions(login)
  local record = read_evictions(login)
  if login.evicted ~= '' and (login.evicted ~= record.count or record.noticed ~= '0') then
    store_evictions(login, {noticed = '0', harmful = '0'})
  end
end
