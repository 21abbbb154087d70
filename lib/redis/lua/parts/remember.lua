-- Write the incarnation and the lives if they have changed, and reply.

local text = ARGV[1] .. ':' .. born .. ':' .. ARGV[2]
local listed = first .. ' ' .. count .. ' ' .. table.concat(lives, ' ')
if text ~= old or allowed and listed ~= list then
  local done = redis.pcall('SET', KEYS[1], text)
  if done.err and not string.find(done.err, 'OOM', 1, true) then return done end
  allowed = not redis.pcall('SET', KEYS[1] .. ':lives', listed).err
  if not allowed then redis.pcall('SET', KEYS[1], text) end
end
local answer = {born, shown, allowed and first .. ' ' .. count .. ' ' .. life or ''}
if came then answer[4], answer[5] = came, others end
answer[#answer + 1] = history
return answer
