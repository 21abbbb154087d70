-- Before a server is admitted, search one batch of its keys for a sign that it has held locks.
--
-- ARGV     1 SCAN cursor, 2 the key format's prefix, 3 the key format's suffix
-- Returns  {next cursor [, the key of a lock]}

-- The loop ignores errors of STRLEN, which also fails for keys of other types. If the user may not
-- run STRLEN, this call makes the script fail instead of finding no locks.
redis.call('STRLEN', ARGV[2] .. 'redlock:incarnation' .. ARGV[3])

local found = redis.call('SCAN', ARGV[1], 'COUNT', 1000)
for _, key in ipairs(found[2]) do
  local fenced = string.match(key, '^(.*):fence$')
  local lock = fenced or key
  local len = redis.pcall('STRLEN', key)

  -- Read a key only if it fits the key format, and its value has the length of the readers' value
  -- (14), a fencing token (16), or an owner token of this library (32).
  if string.sub(lock, 1, #ARGV[2]) == ARGV[2] and
     string.sub(lock, #lock - #ARGV[3] + 1) == ARGV[3] and
     (len == 14 or len == 16 or len == 32) then
    local v = redis.call('GET', key)
    if fenced and len == 16 and string.match(v, '^%d+$') or
       len == 32 and string.match(v, '^[g-v]+$') or v == REDLOCK_OWNER_READERS then
      return {found[1], lock}
    end
  end
end
return {found[1]}
