-- Let the lock and its set of readers expire together with the last reader's lease.
--
-- Needs:     key, set  the keys of the lock and of its readers
-- Declares:  last      that time in ms, or nil if there are no readers

local last = redis.call('ZRANGE', set, -1, -1, 'WITHSCORES')[2]
if last then
  -- A server may write a round score with an exponent, which PEXPIREAT rejects.
  last = string.format('%.0f', last + 0)
  redis.call('PEXPIREAT', key, last)
  redis.call('PEXPIREAT', set, last)
end
