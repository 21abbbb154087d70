-- Find a key that expires but is not a string, so that the client can warn about it.
--
-- KEYS     the locks
-- Returns  {the first 256 bytes of the key, its type as from owner_of()}, or nil

--#include parts/owner_of.lua

for _, key in ipairs(KEYS) do
  local _, kind = owner_of(key)
  if kind then return {string.sub(key, 1, 256), kind} end
end
