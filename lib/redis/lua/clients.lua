-- Refresh this client's settings on the server, and read those of other clients. A client that
-- stays connected runs this periodically. See lib/redis/mismatch_rules.h.
--
-- KEYS     1 incarnation
-- ARGV     1 settings, 2 name of the client, 3 common key or ''
-- Returns  {the server's time in us, since when the settings are in use, lines of other clients}

--#include parts/now_us.lua
local shown, came, others, history = string.format('%.0f', now)

--#define SETTINGS ARGV[1]
--#define CLIENT_NAME ARGV[2]
--#define COMMON_KEY ARGV[3]
--#include parts/exchange_settings.lua
return {shown, came, others}
