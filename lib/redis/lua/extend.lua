-- Extend a lock if its key has the caller's token.
--
-- KEYS     1 lock, then optionally its fence, and last, with ARGV[4], the incarnation
-- ARGV     1 owner token, 2 TTL in ms
--          3 TTL of the fence in ms, or 0 if there is no fence (optional)
--          4 <run_id>:<born>:<replication ID> (optional)
-- Returns  1   extended
--          0   another owner has the key
--          -1  there is no key
--          the error CHANGED if this is another server

if ARGV[4] then
  --#define INCARNATION_KEY KEYS[#KEYS]
  --#define EXPECTED_SERVER ARGV[4]
  --#include parts/check_server.lua
end

local owner = redis.call('GET', KEYS[1])
if not owner then return -1 end
if owner ~= ARGV[1] then return 0 end

-- Never shorten the TTL, because the holder relies on what was granted before.
if redis.call('PTTL', KEYS[1]) < tonumber(ARGV[2]) then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
if ARGV[3] and ARGV[3] ~= '0' then redis.call('PEXPIRE', KEYS[2], ARGV[3]) end
return 1
