-- For node_may_change: fail with CHANGED unless this is the server that the client logged in to.
--
-- Needs:  INCARNATION_KEY  the key of the incarnation
--         EXPECTED_SERVER  <run_id>:<born>:<replication ID>, as of the login

local run, since, id = string.match(EXPECTED_SERVER, '^([^:]*):(%d+):?(.*)$')

-- The key alone is not enough, because a former replica has another server's copy of it.
if string.match(redis.call('GET', INCARNATION_KEY) or '', '^(.*):') ~= run .. ':' .. since
    or not string.find(redis.call('INFO', 'server'), run, 1, true)
    or not string.find(redis.call('INFO', 'replication'), id, 1, true) then
  return redis.error_reply('CHANGED another server answers here')
end
