-- Join the queue as a reader. This differs from join.lua only while readers hold the lock.
--
-- KEYS     1 lock, 2 readers
-- ARGV     as for join.lua
-- Returns  as join.lua does

local key, set, line = KEYS[1], KEYS[2], KEYS[1] .. ':line'
--#define IS_READER true
--#include parts/add_ticket.lua
--#include parts/own_readers.lua
local due = tonumber(marker or '')

local function wait_beside_readers()
  --#include parts/now_ms.lua
  --#include parts/readers_turn.lua

  -- The sweep removes dead writers, but not one that is suspended. A writer that is running joins
  -- again when the lock is due to expire, which clears the marker. So readers note that time in the
  -- marker, and notify the writer if it is a second late. Half a millisecond in the marker shows
  -- that it was notified, and it is dropped if it is late again.
  local overdue = due and due < now
  local notified = overdue and due % 1 ~= 0 and first_ticket()
  local first = first_ticket(overdue)
  if overdue or not due then due = now + left + 1000 end
  if notified and first == notified and not is_reader(first) then
    redis.call('ZREM', line, first)
    first = first_ticket()
  elseif overdue then
    due = due + 0.5
  end
  update_marker(line, marker, string.format('%.15g', due))

  if is_reader(first) then
    call_readers(ARGV[1])
    --#include parts/expire_with_last_reader.lua
  end
  if tonumber(redis.call('ZSCORE', set, string.sub(ARGV[1], 1, 32)) or 0) > now then
    redis.call('ZREM', line, ARGV[1])
    update_marker(line, marker)
    return {1, ''}
  end

  -- The writer counts as foreign, because it notifies nobody if it gives up.
  position = nil
  return must_wait(true)
end
if owner == REDLOCK_OWNER_READERS and not has_other_data() then return wait_beside_readers() end

--#include parts/finish_join.lua
