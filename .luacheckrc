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
-- ARGV.
local function allow(name, complexity, ignore)
  files['build/lua/' .. name .. '.lua'] = {max_cyclomatic_complexity = complexity, ignore = ignore}
end
allow('fenced', 16)
allow('find_locks', 14)
allow('release', 14)
allow('release_all', 13)
allow('run_extend', 13)
allow('run_release', 16, {'122'})
allow('run_release_all', 15, {'122'})
allow('share', 19)
allow('shared_join', 14)
allow('shared_release', 18)
