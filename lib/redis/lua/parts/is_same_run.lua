-- Returns true if the result of a GET is the job's token in ARGV[1], in any of its forms.
local function is_same_run(stored)
  local stem = string.sub(ARGV[1], 1, 31)
  return stored == stem .. 'r' or stored == stem .. 'l' or stored == stem .. 'o'
end
