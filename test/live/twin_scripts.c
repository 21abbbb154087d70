/* twin_scripts.c - which test compares each script with the simulator's copy of it.
 *
 * The simulator's results apply to the library only if its copies behave like the scripts. A row in
 * this table does not show that a test ever reaches its script, so the server is asked as well. */
#include "twin_scripts.h"

#include "redis/script.h"

#include <hiredis/hiredis.h>

static const struct {
	enum twin_comparison comparison;
	const char *why_no_copy;
} scripts[RLK_SCRIPTS] = {
	[RLK_SCRIPT_RELEASE] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_EXTEND] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_FENCED] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_INSPECT] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_JOIN] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_CONFIRM] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_TAKE_ALL] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_JOIN_ALL] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_EXTEND_ALL] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_RELEASE_ALL] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_SHARE] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_SHARED_JOIN] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_SHARED_EXTEND] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_SHARED_RELEASE] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_RUN_EXTEND] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_RUN_RELEASE] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_RUN_RELEASE_ALL] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_REVOKE] = {.comparison = TWIN_COMMANDS},
	[RLK_SCRIPT_ENROL] = {.comparison = TWIN_RESTART_GUARD},
	[RLK_SCRIPT_ADMIT] = {.comparison = TWIN_RESTART_GUARD},
	[RLK_SCRIPT_TERM] = {.comparison = TWIN_TERM},
	[RLK_SCRIPT_CLIENTS] = {.why_no_copy = "settings are compared outside the core"},
	[RLK_SCRIPT_HOLDERS] = {.why_no_copy = "it only reads, for a report"},
	[RLK_SCRIPT_SCAN_LOCKS] = {.why_no_copy = "it only reads, to find names"},
	[RLK_SCRIPT_READ_LOCKS] = {.why_no_copy = "it only reads, to find leases"},
	[RLK_SCRIPT_TYPE] = {.why_no_copy = "it only reads, for a warning"},
	[RLK_SCRIPT_FIND_LOCKS] = {.why_no_copy = "it can only prevent an admission"},
};

/* Only EVAL fills the script cache, because these tests never use SCRIPT LOAD. */
static bool has_run(struct server *server, const struct rlk_script *script)
{
	redisReply *reply = server_command(server, "SCRIPT EXISTS %s", script->sha1);
	bool is_cached = reply->element[0]->integer == 1;

	freeReplyObject(reply);
	return is_cached;
}

void twin_assert_compared(struct server *server, enum twin_comparison comparison)
{
	for (size_t id = 0; id < RLK_SCRIPTS; id++) {
		const struct rlk_script *script = &rlk_scripts[id];

		ck_assert_msg(scripts[id].comparison != 0 || scripts[id].why_no_copy != NULL,
			      "script %s of lib/redis/script.c needs a row in this file",
			      script->sha1);
		ck_assert_msg(scripts[id].comparison != comparison || has_run(server, script),
			      "script %s of lib/redis/script.c was never compared", script->sha1);
	}
}
