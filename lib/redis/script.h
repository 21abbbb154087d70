/* script.h - the Lua scripts, and their digests.
 *
 * RLK_SCRIPT_NAME is lua/name.lua, which documents its keys, arguments and replies. script.c is
 * generated from those files: see lua/README.md. */
#ifndef RLK_REDIS_SCRIPT_H
#define RLK_REDIS_SCRIPT_H

enum rlk_script_id {
	RLK_SCRIPT_RELEASE,
	RLK_SCRIPT_EXTEND,
	RLK_SCRIPT_FENCED,
	RLK_SCRIPT_ENROL,
	RLK_SCRIPT_CLIENTS,
	RLK_SCRIPT_INSPECT,
	RLK_SCRIPT_HOLDERS,
	RLK_SCRIPT_JOIN,
	RLK_SCRIPT_CONFIRM,
	RLK_SCRIPT_TAKE_ALL,
	RLK_SCRIPT_JOIN_ALL,
	RLK_SCRIPT_EXTEND_ALL,
	RLK_SCRIPT_RELEASE_ALL,
	RLK_SCRIPT_SHARE,
	RLK_SCRIPT_SHARED_JOIN,
	RLK_SCRIPT_SHARED_EXTEND,
	RLK_SCRIPT_SHARED_RELEASE,
	RLK_SCRIPT_TYPE,
	RLK_SCRIPT_ADMIT,
	RLK_SCRIPT_FIND_LOCKS,
	RLK_SCRIPT_TERM,
	RLK_SCRIPT_RUN_EXTEND,
	RLK_SCRIPT_RUN_RELEASE,
	RLK_SCRIPT_RUN_RELEASE_ALL,
	RLK_SCRIPT_SCAN_LOCKS,
	RLK_SCRIPT_READ_LOCKS,
	RLK_SCRIPT_REVOKE,
	RLK_SCRIPTS
};

struct rlk_script {
	const char *text;
	const char *sha1; /* 40 hex digits: what EVALSHA names it by. */
	/* For each line, counted from 1: the permissions whose lack would end the script there,
	 * such as
	 * "+pttl or +pexpire", or NULL. */
	const char *const *permissions;
	unsigned permission_count;
};

extern const struct rlk_script rlk_scripts[RLK_SCRIPTS];

#endif
