-- Declares now: the server's time in microseconds.

local t = redis.call('TIME')
local now = t[1] * 1000000 + t[2]
