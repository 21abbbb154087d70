-- Declares prefix and suffix: what the key of a lock has around its name.
--
-- Needs:  KEYS[1]  the key of the incarnation
--         ARGV[1]  the length of the key format's suffix

local suffix = string.sub(KEYS[1], #KEYS[1] - ARGV[1] + 1)
local prefix = string.sub(KEYS[1], 1, #KEYS[1] - #suffix - #RLK_INCARNATION)
