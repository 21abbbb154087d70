-- Finish the release of a lock that may have a queue: leave the queue, and pass the lock on.
--
-- Needs:  parts/own_queue.lua
--         LOCK_KEY, line  the keys of the lock and of the queue
--         OWN_TICKET      the caller's ticket, if it has one
-- Sets:   done            from 1, which says that the key was deleted, to 2 if it was passed on

if is_queue(line) then
  local marker, life = read_marker(line)
  if OWN_TICKET then redis.pcall('ZREM', line, OWN_TICKET) end
  if done == 1 then
    --#include parts/pass_on.lua
    if pass_on(LOCK_KEY) then done = 2 end
  end
  -- Usually the marker exists and is empty already.
  update_marker(line, marker, (marker ~= '' or not life) and '')
end
