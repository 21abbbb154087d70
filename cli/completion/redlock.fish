# redlock.fish - completion of redlock(1) for fish.

# Have the NAME and its verb been written?
function __redlock_behind_name
	set -l count 0
	set -l skip no
	for word in (commandline -opc)[2..-1]
		if test $skip = yes
			set skip no
			continue
		end
		switch $word
			case --credentials-file --unseen-failovers --mismatch --node --nodes-file --tls-ca --tls-cert --tls-key --key-format --node-timeout \
				--max-ttl --ttl --wait -w --quorum-wait --conflict-exit-code -E --once --min-hold --kill-after --also --permits --stats \
				--command -c
				set skip yes
			case '-*'
			case '*'
				set count (math $count + 1)
		end
	end
	test $count -ge 2
end

set -l verbs run lock extend unlock status admit cluster help
set -l on_nodes 'not __fish_seen_subcommand_from cluster help'
set -l on_wait '__fish_seen_subcommand_from run lock'
set -l on_trust '__fish_seen_subcommand_from run lock status'
set -l on_ttl '__fish_seen_subcommand_from run lock extend'
set -l on_run '__fish_seen_subcommand_from run'
set -l on_cluster '__fish_seen_subcommand_from cluster'

complete -c redlock -f
complete -c redlock -n "not __fish_seen_subcommand_from $verbs" -a run -d 'run a command under the lock'
complete -c redlock -n "not __fish_seen_subcommand_from $verbs" -a lock -d 'acquire a lock, print the owner token'
complete -c redlock -n "not __fish_seen_subcommand_from $verbs" -a extend -d 'renew a lock'
complete -c redlock -n "not __fish_seen_subcommand_from $verbs" -a unlock -d 'release a lock'
complete -c redlock -n "not __fish_seen_subcommand_from $verbs" -a status -d 'show servers and holders'
complete -c redlock -n "not __fish_seen_subcommand_from $verbs" -a admit -d 'let new servers vote now'
complete -c redlock -n "not __fish_seen_subcommand_from $verbs" -a cluster -d 'run local test servers'
complete -c redlock -n "not __fish_seen_subcommand_from $verbs" -a help -d 'print help'
complete -c redlock -n "$on_cluster" -a 'start stop status'
complete -c redlock -n '__fish_seen_subcommand_from help' -a "$verbs"
complete -c redlock -n "$on_run; and __redlock_behind_name" -F -a '(__fish_complete_command)'

complete -c redlock -l json -d 'one JSON object instead of text'
complete -c redlock -s v -l verbose -d 'show what each server answered; twice: each decision'
complete -c redlock -s q -l quiet -d 'say nothing but usage errors'
complete -c redlock -s h -l help -d 'print help'
complete -c redlock -s V -l version -d 'print the version'

complete -c redlock -n "$on_nodes" -x -l node -a 'redis:// rediss:// unix:///' -d 'a Redis or Valkey server'
complete -c redlock -n "$on_nodes" -r -F -l nodes-file -d 'read the servers from a file'
complete -c redlock -n "$on_nodes" -r -F -l credentials-file -d 'user and password, read again at each log-in'
complete -c redlock -n "$on_nodes" -r -F -l tls-ca -d 'certificate authorities to trust'
complete -c redlock -n "$on_nodes" -r -F -l tls-cert -d 'certificate of this client'
complete -c redlock -n "$on_nodes" -r -F -l tls-key -d 'key of that certificate'
complete -c redlock -n "$on_nodes" -x -l key-format -d 'key of NAME on the servers'
complete -c redlock -n "$on_nodes" -x -l node-timeout -d 'a later answer does not count'
complete -c redlock -n "$on_nodes" -x -l max-ttl -d 'longest TTL that any client uses'
complete -c redlock -n "$on_nodes" -l no-restart-guard -d 'let a new or restarted server vote at once'

complete -c redlock -n "$on_wait" -s n -l no-wait -d 'try once'
complete -c redlock -n "$on_wait" -x -s w -l wait -d 'wait at most this long'
complete -c redlock -n "$on_wait" -x -l quorum-wait -d 'longest wait while too few servers can vote'
complete -c redlock -n "$on_wait" -l quiet-if-held -d 'say nothing if another owner holds the lock'
complete -c redlock -n "$on_trust" -l node-may-change -d 'check at each vote that no other server has taken over'
complete -c redlock -n "$on_trust" -x -l unseen-failovers -a 'accept refuse' -d 'servers that do not tell which server answers'
complete -c redlock -n "$on_trust" -x -l mismatch -a 'tell refuse ignore' -d 'other clients whose settings do not fit'
complete -c redlock -n "$on_ttl" -x -l ttl -d 'length of the lease'

complete -c redlock -n "$on_run" -x -s E -l conflict-exit-code -d 'exit code instead of 75'
complete -c redlock -n "$on_run" -x -l once -d 'run the command on one machine alone, and hold the lock for this time'
complete -c redlock -n "$on_run" -x -l min-hold -d 'hold the lock for at least this time'
complete -c redlock -n "$on_run" -x -l kill-after -d 'from TERM to KILL when the lock is lost'
complete -c redlock -n "$on_run" -l fence -d 'get a fencing token'
complete -c redlock -n "$on_run" -x -l permits -d 'at most this many commands at once'
complete -c redlock -n "$on_run" -x -l also -d 'acquire this lock, too: all or none'
complete -c redlock -n "$on_run" -l shared -d 'hold the lock together with other readers'
complete -c redlock -n "$on_run" -r -F -l stats -d 'keep statistics for Prometheus in a file'
complete -c redlock -n "$on_run" -r -s c -l command -d 'run it with /bin/sh -c'

complete -c redlock -n '__fish_seen_subcommand_from status' -l watch -d 'look again every second'
complete -c redlock -n '__fish_seen_subcommand_from status' -l permits -x -d 'number of permits'
complete -c redlock -n '__fish_seen_subcommand_from status' -l free -d 'tell by the exit code whether the lock is free'

complete -c redlock -n "$on_cluster" -x -l nodes -d 'number of servers'
complete -c redlock -n "$on_cluster" -x -l port -d 'port of the first server'
complete -c redlock -n "$on_cluster" -r -l dir -a '(__fish_complete_directories)' -d 'directory of the servers'
complete -c redlock -n "$on_cluster" -r -F -l server -d 'program to start'
