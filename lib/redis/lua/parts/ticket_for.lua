-- Returns the ticket of a lock on several names for the queue of KEYS[i]. It has the index of that
-- key in byte 57, so that a notification shows which key is reserved.
local function ticket_for(ticket, i)
  return string.format('%s%x%s', string.sub(ticket, 1, 56), i - 1, string.sub(ticket, 58))
end
