-- Refresh this client's record and notice on the server, and read those of other clients. A client
-- runs this before it tries for a lease, and periodically. See lib/core/node/notice.c.
--
-- KEYS     1 incarnation
-- ARGV     1 settings, or '' to only read
--          2 name of the client
--          3 the key that clients with any key format share, or ''
--          4 '1' if the server can evict keys; otherwise '0'
--          5 the client's id, 12 hex digits
--          6 its notice: 'l' for loose, 'b' for bound, or 'n' for none; a capital if it is its last
--          7 for how many ms to keep that
--          8 the longest TTL of the client's leases, in ms
-- Returns  {the server's time in us, since when the settings are in use, lines of other clients}

--#include parts/now_us.lua
local shown = string.format('%.0f', now)
--#include parts/exchange_settings.lua

local notice = {id = ARGV[5], kind = string.lower(ARGV[6]), is_last = string.find(ARGV[6], '%u'),
  ms = tonumber(ARGV[7]), ttl = tonumber(ARGV[8])}
local came, others = exchange_settings(ARGV[1], ARGV[2], ARGV[3], ARGV[4], notice)
return {shown, came, others}
