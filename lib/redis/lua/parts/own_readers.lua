-- An application may have a sorted set under the name of the readers. Ours is recognized by a token
-- that the library has generated, or else by the score that score_of() gives to any other token.
--
-- Needs:  key, set  the keys of the lock and of its readers
--         owner     the lock's value

local function is_generated(token) return #token == 32 and not string.find(token, '[^g-v]') end

local function has_other_data()
  local newest = redis.pcall('ZRANGE', set, -1, -1, 'WITHSCORES')
  if newest.err then
    -- Repeat a denied command with call(), so that the error has a line number.
    return string.find(newest.err, 'WRONGTYPE', 1, true) or redis.call('ZRANGE', set, -1, -1)
  end
  if not newest[1] or is_generated(newest[1]) then return false end
  local set_life, score = redis.call('PTTL', set), tonumber(newest[2]) or 0
  if set_life < 0 or score < 1e12 then return true end
  -- Version 1.0 has whole scores for all tokens. Its set expires with the lock.
  return score % 1 ~= 0.875
    and (owner ~= REDLOCK_OWNER_READERS or math.abs(set_life - redis.call('PTTL', key)) >= 250)
end
