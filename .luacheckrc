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
-- Each is limited to the complexity that it has, including its parts. 122 is an assignment to
-- ARGV, and 431 is a shadowed variable.
local function allow(name, complexity, ignore)
  files['build/lua/' .. name .. '.lua'] = {max_cyclomatic_complexity = complexity, ignore = ignore}
end
allow('fenced', 17)
allow('find_locks', 14)
allow('join', 18)
allow('release', 20)
allow('release_all', 24)
allow('run_extend', 13)
allow('run_release', 22, {'122'})
allow('run_release_all', 26, {'122'})
allow('share', 19, {'431/t'})
allow('shared_join', 21)
allow('shared_release', 24)
allow('take_all', 12)
