-- The history: statistics that show for how long the process had run without losing data at born.
-- It consists of the members of struct rlk_history, separated by spaces. This script only gathers
-- them, and lib/core/guard/history.c evaluates them. docs/protocol.md describes each number.
--
-- Only the login that resets born can gather a history, because it overwrites the evidence. It
-- stores "<run_id>:<born> <history>" in KEYS[1]:ran for later logins. A born that was set without
-- this script has no history.
--
-- Needs: parts/incarnation.lua

-- Returns the text of INFO, or nil if it is denied, incomplete, or not from the expected process.
local function read_info(run_id)
  if not is_allowed('INFO') then return nil end
  local info = ''
  for _, section in ipairs({'server', 'stats', 'cpu', 'commandstats'}) do
    local text = redis.pcall('INFO', section)
    if type(text) ~= 'string' then return nil end
    info = info .. text
  end
  for _, field in ipairs({'run_id:' .. run_id, 'hz:', 'evicted_keys:'}) do
    if not string.find(info, '\n' .. field, 1, true) then return nil end
  end
  return info
end

-- Sums the numbers after <prefix><name><suffix> in INFO. A missing field counts as 0.
local function sum_fields(info, prefix, names, suffix)
  local total = 0
  for name in string.gmatch(names, '%S+') do
    total = total + (string.match(info, '\n' .. prefix .. name .. suffix .. '(%d+%.?%d*)') or 0)
  end
  return total
end

-- Returns a new history, or nil if INFO is not available.
local function gather_history(login, old, rewound)
  local info = read_info(login.run_id)
  if not info then return nil end
  local function sum(names) return sum_fields(info, '', names, ':') end
  local function calls(names) return sum_fields(info, 'cmdstat_', names, ':calls=') end

  -- Cycles of the event loop that no client has caused are ticks of the server's timer.
  local cycles = sum('eventloop_cycles')
  local idle = math.max(cycles - sum('total_reads_processed total_connections_received'), 0)
  local numbers = {
    -- The uptime, and the counters that confirm it: wakeups, hz, top hz, CPU and main CPU.
    sum('uptime_in_seconds'),
    cycles > 0 and idle + 1 or 0,
    sum('configured_hz'),
    math.max(sum('hz'), sum('clients_hz')),
    sum('used_cpu_sys used_cpu_user') * 1e6,
    sum('used_cpu_sys_main_thread used_cpu_user_main_thread') * 1e6,
    -- Whether there were earlier logins, and whether the statistics are complete.
    calls('time'),
    calls('config|resetstat'),
    -- Signs of lost data: replication, flushes, evictions and rewound.
    calls('replicaof slaveof') + sum('total_net_repl_input_bytes') + #login.promotion,
    calls('flushall flushdb swapdb debug trimslots cluster|flushslot'),
    sum('evicted_keys'),
    rewound and 1 or 0,
    -- When another process last served this data.
    old.born or 0,
  }
  for i, number in ipairs(numbers) do
    numbers[i] = string.format('%.0f', math.min(number, 9e15))
  end
  return table.concat(numbers, ' ')
end

-- Returns whether data was deleted or replaced, for a login that resets born. That is the case if
-- traces of an unreadable incarnation remain, or if the client has logged in to this life before.
local function was_rewound(login, old, lives, verdict, stored)
  local deleted = not old.born and (old.text ~= '' or lives.text or stored)
  return deleted or verdict.rolled_back or login.seen.life == login.life
end

-- Returns the history in a stored value, or nil unless it belongs to this process and this born.
local function parse_history(stored, head)
  if type(stored) ~= 'string' or #stored >= 400 then return nil end
  if string.sub(stored, 1, #head) ~= head then return nil end
  return string.sub(stored, #head + 1)
end

-- If the client last saw another life at this address, raises the history's last number to the time
-- at which it did.
local function note_other_life(login, history)
  if not login.seen.life or login.seen.life == login.life then return history end
  return (string.gsub(history, '%d+$', function(other)
    return string.format('%.0f', math.max(other, now - login.seen.ago))
  end))
end

-- Returns whether the history was stored. It expires after 24 hours, unless parts/evictions.lua
-- needs its count.
local function store_history(key, text, login)
  if (tonumber(login.evicted) or 0) > 0 then return not redis.pcall('SET', key, text).err end
  return not redis.pcall('SET', key, text, 'PX', 86400000).err
end

-- Returns the history, and stores it if it is new or has changed. Returns nil if there is none, or
-- if it cannot be stored for other clients.
local function update_history(login, old, lives, verdict)
  local key, head = KEYS[1] .. ':ran', login.run_id .. ':' .. verdict.born .. ' '
  if not lives.usable or login.run_id == '' then return nil end
  if not is_allowed('SET', key, '') or not is_allowed('GET', key) then return nil end

  local stored = redis.pcall('GET', key)
  if not is_own_record(stored) then return nil end
  local history
  if verdict.kept then
    history = parse_history(stored, head)
  else
    history = gather_history(login, old, was_rewound(login, old, lives, verdict, stored))
  end
  if not history then return nil end

  history = note_other_life(login, history)
  if head .. history == stored or store_history(key, head .. history, login) then return history end
end
