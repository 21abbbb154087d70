-- Returns the score of a reader whose lease ends at the time @ms. The fraction marks the set as
-- ours. It does not affect comparisons with whole times, or the rounded time of an expiry.
--
-- Needs: parts/own_readers.lua
local function score_of(token, ms) return is_generated(token) and ms or ms - 0.125 end
