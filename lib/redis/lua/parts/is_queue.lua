-- Returns whether the key is a queue with at least one ticket.
local function is_queue(queue)
  local first = redis.pcall('ZRANGE', queue, 0, 0)[1] or ''
  return #first == 64 and not string.find(string.sub(first, 1, 32), '[^g-v]')
end
