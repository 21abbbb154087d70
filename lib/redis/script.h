/* script.h - the Lua scripts, and their digests.
 *
 * script.c has the text of each script, with its keys, arguments and answers. This comment explains
 * the words that are used there, and what several scripts have in common.
 *
 * *Lock* is the key of the resource, *token* the owner token of the client that runs the script,
 * and *pttl* the ms that the key has left, below 0 if it never expires. To *repair* is to set a
 * missing copy of the key while the lease is valid. No script shortens the TTL of a lease, since
 * the holder relies on what was granted before.
 *
 * The queue
 *
 * The sorted set <lock>:line has a *ticket* for each waiting client, scored by the time since which
 * the client has waited. A ticket has 64 bytes, so that the server stores a short queue compactly:
 *
 *   32  the owner token
 *   12  the client's channel, behind "redlock:wake:"
 *    4  for how many ms the server reserves the key for this client
 *   16  two numbers by which the client finds its waiting lock: a hash of the name, and a serial
 *
 * To *pass on* the key is to set it to the token of the first ticket for the reserved time, and to
 * publish 'y' and the two numbers to that client. That client may be stopped, so the next two get
 * 'n', their numbers, and the ms after which they should look for themselves. A client that is not
 * subscribed is gone, and its ticket is dropped. If the user has no right to the queue, the scripts
 * act as if the queue were empty.
 *
 * Most releases find no queue, and should not pay for a look at it. So the marker <lock>:line:on
 * exists for as long as the queue, and one DEL deletes the lock and the marker: it returns 1 if no
 * client waits, and 2 if the key has to be passed on. If the user may not touch the marker, the
 * lock is deleted alone. The marker is not among KEYS, which saves sending and parsing its name.
 *
 * The queue outlives the lock's key: waiting clients come back when the key must have expired, and
 * a client that joined earlier may have been told a later time.
 *
 * Readers
 *
 * While readers hold the lock, its key has the value REDLOCK_OWNER_READERS. The sorted set
 * <lock>:readers has their tokens, scored by the end of each lease in ms of the server's clock.
 * Both keys expire with the last reader.
 *
 * A new reader is refused while a writer waits, since a stream of readers would keep the writer out
 * for ever. If the key is free, it is passed on to that writer, which releases it if it has given
 * up meanwhile. Otherwise the writer is notified of when the key expires, which also shows whether
 * it is still subscribed; without the right to publish, it counts as subscribed. A repair ignores
 * the queue. A token that is a reader's already is refused except in a repair, since two programs
 * may have chosen the same token.
 *
 * A reader whose extension is refused is removed, so that a clock that is set back cannot revive
 * it. Expired readers are removed before the other writes of an extension, also because a server
 * that is out of memory lets a script go on once the script has written.
 *
 * Fencing tokens
 *
 * A server grants a fencing token T only above the *floor*: the greatest token that it may have
 * granted before, including those that it has forgotten.
 *   - It accepts no T more than delta ahead of its clock. So born + delta bounds all tokens that a
 *     restart has lost (restart_guard_lua.h explains born).
 *   - It accepts no T more than delta behind its clock, since tokens of a server that it has
 *     replaced are older than that. This bound moves with the clock, so a client below it is told
 *     the clock, which stays above the bound.
 *   - The stored token may be further ahead, if the clock once was. Then the next tokens follow
 *     from there, one by one.
 *   - T must be above the stored token even if the key has the client's owner token, since an
 *     earlier holder may have chosen the same owner token. Only a repair may repeat the stored one.
 * Numbers travel as decimal strings, since Lua's tostring() keeps 14 digits. */
#ifndef RLK_REDIS_SCRIPT_H
#define RLK_REDIS_SCRIPT_H

enum rlk_script_id {
	RLK_SCRIPT_RELEASE,
	RLK_SCRIPT_EXTEND,
	RLK_SCRIPT_FENCED,
	RLK_SCRIPT_CHECKED,
	RLK_SCRIPT_ENROL,
	RLK_SCRIPT_CLIENTS,
	RLK_SCRIPT_INSPECT,
	RLK_SCRIPT_HOLDERS,
	RLK_SCRIPT_JOIN,
	RLK_SCRIPT_CONFIRM,
	RLK_SCRIPT_TAKE_ALL,
	RLK_SCRIPT_EXTEND_ALL,
	RLK_SCRIPT_RELEASE_ALL,
	RLK_SCRIPT_SHARE,
	RLK_SCRIPT_SHARED_EXTEND,
	RLK_SCRIPT_SHARED_RELEASE,
	RLK_SCRIPT_TYPE,
	RLK_SCRIPTS
};

struct rlk_script {
	const char *text;
	const char *sha1; /* 40 hex digits: what EVALSHA names it by. */
};

extern const struct rlk_script rlk_scripts[RLK_SCRIPTS];

#endif
