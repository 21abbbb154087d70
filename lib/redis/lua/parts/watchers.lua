-- PUBLISH returns the number of receivers, which includes the subscribers of patterns, such as
-- monitoring tools. WATCHERS counts only those, by publishing on a channel that no client uses. If
-- a notification has just as many receivers, the client that it was meant for has disconnected.

--#define WATCHERS redis.pcall('PUBLISH', 'redlock:wake:000000000000', '')
