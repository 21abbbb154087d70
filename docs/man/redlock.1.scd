redlock(1)

; from_help.py fills in the "help:" lines from cli/help/.

# NAME

redlock - run commands under a distributed lock

# SYNOPSIS

; help: synopsis

# DESCRIPTION

*redlock* acquires a named lock that is shared by all machines that use the same Redis or Valkey
servers. A lock is a lease: it expires after its time to live (TTL) unless it is renewed. See
*redlock*(7) for the concepts, and for what a lock cannot do.

; help: description

# SUBCOMMANDS

; help: verbs

## redlock help

Print an overview, or the part of this page that describes _SUBCOMMAND_ or _TOPIC_. The topics are
*options* and *exit-statuses*.

# OPTIONS

; help: options

# EXIT STATUS

; help: exit statuses

# ENVIRONMENT

*REDLOCK_NODES*
	The URLs of the servers, separated by commas or spaces. They override the servers in the
	settings file.

*REDLOCK_CONFIG*
	The settings file to read instead of _/etc/redlock.conf_, or _/dev/null_ for none.

*XDG_RUNTIME_DIR*
	Where *redlock cluster* creates its directory.

*NOTIFY_SOCKET*
	The socket on which *redlock run* without _COMMAND_ notifies the service manager.

# FILES

_/etc/redlock.conf_
	The settings file, which lists the servers and sets defaults for *--ttl* and for most server
	and safety options. An option on the command line overrides only the setting of the same
	name. However, with *--node* or *--nodes-file*, the file does not apply, apart from a few
	safety settings. See *redlock.conf*(5).

# EXAMPLES

; help: examples

Hold a lock from one command to the next. Nothing renews the lease or stops the job, so it must
finish within the TTL:

```
TOKEN=$(redlock lock -n --ttl 60s jobs) || exit
./job; result=$?
redlock unlock jobs "$TOKEN" && exit $result
```

Run several steps under one lock, and stop them if it is lost:

```
redlock run -n -c './first-step && ./second-step' jobs
```

Hold a lock until *systemctl stop maintenance*. If the lock is lost, the unit fails, but nothing
stops the work that you do meanwhile:

```
systemd-run --unit maintenance -p Type=notify \\
    -p TimeoutStartSec=infinity -E REDLOCK_NODES redlock run jobs
```

Run at most three jobs at a time across all machines:

```
redlock run --permits 3 encode -- ./encode.sh film.mov
```

# SEE ALSO

*redlock.conf*(5), *redlock*(7), *libredlock*(3), *flock*(1). The manual, which includes a
guide to this command and recipes, is installed in _/usr/share/doc/redlock-tools_ or
_/usr/local/share/doc/redlock_.
