-- Sets history: the members of struct rlk_history, which docs/protocol.md describes.

local function may(...)
  return not redis.acl_check_cmd or select(2, pcall(redis.acl_check_cmd, ...)) == true
end
local function gather(rewound)
  local info = ''
  for part in string.gmatch('server stats cpu commandstats', '%S+') do
    local text = redis.pcall('INFO', part)
    if type(text) ~= 'string' then return end
    info = info .. text
  end
  for _, field in ipairs({'run_id:' .. ARGV[1], 'hz:', 'evicted_keys:'}) do
    if not string.find(info, '\n' .. field, 1, true) then return end
  end
  local function sum(names, before, after)
    local total = 0
    for name in string.gmatch(names, '%S+') do
      local field = '\n' .. (before or '') .. name .. (after or ':') .. '(%d+%.?%d*)'
      total = total + (string.match(info, field) or 0)
    end
    return total
  end
  local function calls(names) return sum(names, 'cmdstat_', ':calls=') end
  local cycles = sum('eventloop_cycles')
  local idle = math.max(cycles - sum('total_reads_processed total_connections_received'), 0)
  local numbers = {sum('uptime_in_seconds'), cycles > 0 and idle + 1 or 0,
    sum('configured_hz'), math.max(sum('hz'), sum('clients_hz')),
    sum('used_cpu_sys used_cpu_user') * 1e6,
    sum('used_cpu_sys_main_thread used_cpu_user_main_thread') * 1e6,
    calls('time'), calls('config|resetstat'),
    calls('replicaof slaveof') + sum('total_net_repl_input_bytes') + #ARGV[4],
    calls('flushall flushdb swapdb debug trimslots cluster|flushslot'),
    sum('evicted_keys'), rewound and 1 or 0, was or 0}
  for i, number in ipairs(numbers) do
    numbers[i] = string.format('%.0f', math.min(number, 9e15))
  end
  return table.concat(numbers, ' ')
end
local ran, head = KEYS[1] .. ':ran', ARGV[1] .. ':' .. born .. ' '
if allowed and ARGV[1] ~= '' and may('SET', ran, '') and may('GET', ran) then
  local stored = redis.pcall('GET', ran)
  if not goes_on then
    local deleted = not was and (old ~= '' or list or stored)
    history = may('INFO') and gather(deleted or back or seen == life) or nil
  elseif type(stored) == 'string' and #stored < 400 and
    string.sub(stored, 1, #head) == head then
    history = string.sub(stored, #head + 1)
  end
  if history and seen and seen ~= life then
    history = string.gsub(history, '%d+$', function(other)
      return string.format('%.0f', math.max(other, now - (tonumber(ago) or 0)))
    end)
  end
  if history and head .. history ~= stored then
    if redis.pcall('SET', ran, head .. history, 'PX', 86400000).err then history = nil end
  end
end
