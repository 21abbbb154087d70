-- ./dev lint runs luacheck on the scripts of lib/redis/lua, after expanding them into build/lua.

std = 'lua51'
read_globals = {
  KEYS = {other_fields = true},
  ARGV = {other_fields = true},
  redis = {fields = {'acl_check_cmd', 'call', 'error_reply', 'pcall', 'sha1hex'}},
}
-- Servers do not provide these.
not_globals = {'debug', 'dofile', 'io', 'loadfile', 'module', 'os', 'package', 'print', 'require'}
max_line_length = 100
max_cyclomatic_complexity = 10

-- These scripts keep their released structure, or share parts with ones that do.
-- Each is limited to the complexity that it has, including its parts. 211 is an unused variable, and
-- 421 and 431 are shadowed ones.
local function allow(name, complexity, ignore)
  files['build/lua/' .. name .. '.lua'] = {max_cyclomatic_complexity = complexity, ignore = ignore}
end
allow('fenced', 22)
allow('find_locks', 14)
allow('join', 21)
allow('release', 22, {'421/n'})
allow('release_all', 28, {'421/n'})
allow('share', 20, {'431/t'})
allow('shared_join', 22)
allow('shared_release', 28, {'421/n', '421/t'})
allow('take_all', 12)
