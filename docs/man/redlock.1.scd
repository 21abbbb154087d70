redlock(1)

; from_help.py fills in the "help:" lines from cli/help/.

# NAME

redlock - run commands under a distributed lock

# SYNOPSIS

; help: synopsis

# DESCRIPTION

*redlock* locks a _NAME_ for all machines that use the same Redis or Valkey servers. A lock is a
lease: it ends after its TTL unless it is renewed. *redlock*(7) explains what a lock cannot do.

; help: description

# VERBS

; help: verbs

# OPTIONS

; help: options

# EXIT STATUS

; help: exit codes

# ENVIRONMENT

*REDLOCK_NODES*
	URLs of the servers, separated by commas or blanks. They replace those in the settings file.

*REDLOCK_CONFIG*
	Another settings file, or _/dev/null_ for none.

*XDG_RUNTIME_DIR*
	Where *cluster* keeps its directory.

*NOTIFY_SOCKET*
	Where *run* without _COMMAND_ notifies the service manager.

# FILES

_/etc/redlock.conf_
	The settings file: servers, and defaults for *--ttl* and most server and safety options. Each
	option overrides only its own setting. Not read with *--node* or *--nodes-file*.

# EXAMPLES

; help: examples

Hold a lock from one command to the next:

```
TOKEN=$(redlock lock -n --ttl 60s jobs) || exit
./job
redlock unlock jobs "$TOKEN"
```

Hold a lock until a *bash*(1) script ends, however it ends:

```
coproc LOCK { redlock run -n jobs; }
read -r held <&"${LOCK[0]}" || exit
./first-step && ./second-step
```

Hold a lock until *systemctl stop maintenance*:

```
systemd-run --unit maintenance -p Type=notify \\
    -p TimeoutStartSec=infinity -E REDLOCK_NODES redlock run jobs
```

Run at most three at once, across all machines:

```
redlock run --permits 3 encode -- ./encode.sh film.mov
```

# SEE ALSO

*redlock.conf*(5), *redlock*(7), *libredlock*(3), *flock*(1). The manual is in
_/usr/share/doc/redlock-tools_, or _/usr/local/share/doc/redlock_.
