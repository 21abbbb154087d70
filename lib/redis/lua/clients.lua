-- Refresh this client's settings on the server, and read those of other clients. A client that
-- stays connected runs this periodically. See lib/redis/mismatch_rules.h.
--
-- KEYS     1 incarnation
-- ARGV     1 settings, or '' to only read
--          2 name of the client
--          3 the key that clients with any key format share, or ''
--          4 '1' if the server can evict keys; otherwise '0'
-- Returns  {the server's time in us, since when the settings are in use, lines of other clients}

--#include parts/now_us.lua
local shown = string.format('%.0f', now)
--#include parts/exchange_settings.lua

local came, others = exchange_settings(ARGV[1], ARGV[2], ARGV[3], ARGV[4])
return {shown, came, others}
