-- Acquire a lock for a client with node_may_change. The key must be free or have the caller's
-- token, and the server must be the one that the client logged in to.
--
-- KEYS     1 lock, 2 incarnation
-- ARGV     1 owner token, 2 TTL in ms, 3 <run_id>:<born>:<replication ID>
-- Returns  {1, ''}    granted
--          {0, pttl}  held
--          the error CHANGED if this is another server

--#define INCARNATION_KEY KEYS[2]
--#define EXPECTED_SERVER ARGV[3]
--#include parts/check_server.lua

if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return {1, ''} end
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return {0, tostring(redis.call('PTTL', KEYS[1]))} end

-- The key is already the caller's, for example as a reservation.
if redis.call('PTTL', KEYS[1]) < tonumber(ARGV[2]) then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
return {1, ''}
