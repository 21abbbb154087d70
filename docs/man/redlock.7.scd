redlock(7)

# NAME

redlock - what a distributed lock is, and what it cannot do

# DESCRIPTION

The tool *redlock*(1) and the library *libredlock*(3) lock a name for all machines that ask the same Redis or
Valkey servers, which options and messages call _nodes_. A server _votes_ when its answer counts, and a lock
needs a majority. Use three or five masters that share nothing.

A lock is a _lease_: it ends after its TTL, 10 seconds by default, unless it is renewed. A process that is paused
may act after that. So a lease can have a _fencing token_, a number greater than all before, by which a
database refuses the late write.

A server that restarts may have forgotten locks. Unless it writes every change to disk, the _restart guard_
withholds its vote for the longest TTL (61 seconds by default, with clock drift) after the first client has connected.
A server that has already run for that long, and shows no sign of lost data, votes _early_ instead. A lock then
needs all servers rather than a majority, also for renewals, until the guard is over. A single server votes early only
if it is on this machine. For throw-away servers, shorten the wait with a *max-ttl* of 10s in all clients.

The servers' clocks must not jump, and servers must not evict keys. All assumptions and limits are in
docs/design.md of the manual: in _/usr/share/doc/redlock-tools_, or _/usr/local/share/doc/redlock_.

# SEE ALSO

*redlock*(1), *redlock.conf*(5), *libredlock*(3)
