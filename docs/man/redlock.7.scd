redlock(7)

# NAME

redlock - concepts and limits of distributed locks on Redis or Valkey

# DESCRIPTION

The *redlock*(1) command and the *libredlock*(3) library provide named locks
that are shared by all machines that use the same Redis or Valkey servers.
Options and messages refer to these servers as _nodes_.

## Quorum

A client requests a lock from all servers at the same time. Each answer that
counts toward the decision is a _vote_, and the client acquires the lock when a
majority of the servers, the _quorum_, has granted it. Use three or five
independent masters, so that one failure cannot affect several of them.

## Leases and fencing tokens

A lock is held as a _lease_, which expires after its time to live (TTL) unless
it is renewed. The default TTL is 10 seconds. *redlock run* renews its lease,
and so does the library by default. For a holder to survive an outage, its TTL
must be at least three times as long as the outage.

A lock cannot stop a process that was paused from acting after its lease has
expired. To protect against this, request a _fencing token_, which is a number
greater than that of every earlier lease on the lock. A database that remembers
the highest token it has seen can then reject the late write.

## The restart guard

A server that restarts may lose locks that are still held, and could then grant
them a second time. The _restart guard_ prevents this by withholding the vote of
a new or restarted server until those locks have expired. This _startup delay_
begins when the first client connects, and lasts for the maximum TTL plus an
allowance for clock drift, which is 61 seconds by default. It returns after a
failover or restart, although a standalone server that writes every change to
disk normally skips it.

A server that has already been running for that long, and shows no sign of data
loss, can usually vote _early_ instead of waiting. Until its guard expires,
acquiring or renewing a lock then requires all servers rather than a majority.
For the exceptions, such as a single remote server, see _docs/startup-delay.md_.

On disposable test servers, you can shorten the delay by setting *max-ttl* to
10s in all clients.

## Sentinel and Cluster

A URL that begins with *redis+sentinel://* or *redis+cluster://* names a whole
group, and clients follow its failovers. Its master votes only while a majority
of the Sentinels, or of the Cluster's servers, confirms it. The startup delay is
3 seconds longer, and applies in full on first use and after every failover or
restart. See _docs/sentinel-and-cluster.md_.

## Assumptions

The servers' clocks must not jump, and nobody may delete a lock's key. For the
complete list of assumptions and limits, see _docs/design.md_, which is
installed under _/usr/share/doc/redlock-tools_ or
_/usr/local/share/doc/redlock_.

# SEE ALSO

*redlock*(1), *redlock.conf*(5), *libredlock*(3)
