-- Returns the longer of two pttls, of which the first may be nil. A key without a TTL has -1.
local function longer(a, b) return (a == -1 or b == -1) and -1 or math.max(a or b, b) end
