redlock.conf(5)

# NAME

redlock.conf - settings of all programs on a machine that use redlock

# DESCRIPTION

The tool *redlock*(1), and programs in all languages, read this file when they are given no servers (_nodes_).
So they ask the same servers for the same keys. Copy the file to all machines: two programs whose _nodes_,
_key-format_ or _max-ttl_ differ can hold one lock at the same time.

Each line has a setting, as _name_ *=* _value_. The names are those of the options of *redlock*(1).
Empty lines are ignored, and so are comments: lines that begin with *#* or *;*, and what follows one of
these and a blank behind a value. Put a value into quotes if it has a blank and then such a sign. The
value of *nodes* may go on in the next lines, and has comments with *#* alone.

Nothing else is ignored. If a line cannot be understood, or a setting is given twice, programs get an
error with the file and the line, and no lock. So write a new file beside the old one, and move it there
with *mv*(1): a program that reads half a file would miss settings. Programs read the file when they
open a client. *redlock run* also takes over _nodes_ while it runs, with their credentials files if each
server has its own, and nothing else: see *redlock*(1).

# SETTINGS

*nodes* = _URL_, _URL_, ...
	The servers, separated by commas or blanks. *node* = _URL_, once for each, does the same. *redlock*(1)
	describes URLs under *--node*.

	While the servers are being changed, give the old list, a *|*, and the new list: _URL_, _URL_, _URL_ *|*
	_URL_, _URL_, _URL_. A lock then needs a majority of each. The *|* may have a line of its own. A server
	that stays is in both lists. *redlock status* warns of running clients whose lists differ from its
	own.

*key-format* = _FORMAT_
	The key of a lock on the servers, with one *%s* for its name. Default: %s

*credentials-file* = _FILE_
	User and password for all servers, on two lines, or the password alone. It is read again at each
	log-in. Or give one for each server, in their order; a server that is in two lists has one, at its first
	place. The URLs must then name no user and no password.

	With a file for each server, change these lines together with *nodes*, and keep the file names of
	the servers that remain listed. A client that reads *nodes* again then takes over the files too.

*tls-ca* = _FILE_
	For *rediss://*: the certificate authorities to trust, instead of the system's.

*tls-cert* = _FILE_, *tls-key* = _FILE_
	For *rediss://*: the client's certificate and its key, as PEM files. Each of the three files may have
	up to 16 MiB. If no server has a *rediss://* URL, they are not read, and programs get a warning.

*max-ttl* = _DUR_
	Longest TTL that any client of these servers uses, and so the time for which a server does not vote
	after it has started or lost data: see *redlock*(7). Default: 60s

*ttl* = _DUR_
	Length of a lease, unless the program asks for another one. Default: 10s

*node-timeout* = _DUR_
	A server that has not answered after this time has no vote. Default: a twentieth of the TTL, but at
	least 50ms and at most 500ms

*node-may-change* = *yes*|*no*
	Another server may take over an address, as behind a proxy. This also turns early votes off: see
	*redlock*(7). Default: no

*unseen-failovers* = *accept*|*refuse*
	Whether servers that do not tell which process answers have a vote. Default: they have, and *redlock*(1)
	warns of them

*mismatch* = *tell*|*refuse*|*ignore*
	What to do about other clients that use another list of servers, another key format or another longest
	TTL: say so, take no lock as long as it is so, or do not look. Default: tell

	Different key formats usually go unnoticed if a client logs in as a named user.

_FILE_ is a whole path, from / on. _DUR_ is a time such as 500ms, 10s or 1m30s; a plain number is seconds.

# WHAT COMES BEFORE THE FILE

A program that names servers itself, as by *--node* or *--nodes-file*, reads neither this file nor
*REDLOCK_NODES*. It has to bring all settings itself.

Otherwise, *REDLOCK_NODES* counts in place of the servers in this file, and an option of the program in place
of the same setting. All other settings stay in force. In a program, an option that is set to its
default does not count.

# ENVIRONMENT

*REDLOCK_CONFIG*
	The file to read in place of _/etc/redlock.conf_. It must exist. For tests on servers of their own, set
	it to _/dev/null_, which has no settings.

*REDLOCK_NODES*
	URLs of the servers, separated by commas or blanks; between two lists, by *|*.

Programs that run with the rights of another user, as by set-user-ID, ignore both.

# FILES

_/etc/redlock.conf_
	It may be missing if *REDLOCK_NODES* is set. All users whose programs take locks have to read it, so
	it is better to have passwords in a *credentials-file*. *redlock status* warns of a password that every
	user can read.

	On Windows, where the Node.js and Go packages run, any user could create this file. So it is an error
	if it exists there: set *REDLOCK_CONFIG* instead. Paths may begin with a drive letter on Windows.

# EXAMPLES

```
nodes = rediss://lock1, rediss://lock2, rediss://lock3
key-format = lock:%s
tls-ca = /etc/redlock/ca.crt
credentials-file = /etc/redlock/password
```

# SEE ALSO

*redlock*(1), *redlock_settings_read*(3)
