-- Replace the job's token in ARGV[1] by the form of it that the locks in KEYS have.

--#include parts/is_same_run.lua

for i = 1, #KEYS do
  local stored = redis.pcall('GET', KEYS[i])
  if is_same_run(stored) then ARGV[1] = stored end
end
