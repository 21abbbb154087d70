/* revoke.c - the verb revoke: end the leases on a name, and say when the lock is free. */
#include "common/locks.h"
#include "tool.h"

static void describe_success(const struct redlock_locks *locks, char *text, size_t size)
{
	int64_t free_ms = 0;
	for (size_t i = 0; i < locks->count; i++) {
		int64_t left_ms = locks->locks[i]->holder->remaining_ms;
		free_ms = left_ms > free_ms ? left_ms : free_ms;
	}
	if (free_ms == 0 && locks->locks[0]->state == REDLOCK_LEASE_RECORD) {
		snprintf(text, size,
			 "cleared the record of the finished job; the lock is free now");
		return;
	}
	snprintf(
		text, size,
		"revoked; the lock will be free in %.1f s. The holder is told at its next renewal. "
		"If it ignores the loss, only fencing tokens can stop it",
		(double)(free_ms + 99 - (free_ms + 99) % 100) / 1000);
}

/* Returns the exit code. */
static int describe(int status, const struct redlock_locks *locks, char *text, size_t size)
{
	char answers[1000];
	if (status == REDLOCK_EOTHERDATA) {
		snprintf(text, size,
			 "not revoked: its key holds other data, another library's lock, or an "
			 "owner "
			 "token that the program supplied");
		return CODE_OTHER_DATA;
	}
	if (status != 0) {
		locks_describe_answers(locks, answers, sizeof answers);
		snprintf(text, size, "the lease may go on, and it is safe to try again: %s",
			 answers);
		return CODE_NO_QUORUM;
	}
	if (locks->count == 0) {
		snprintf(text, size, "not held, so there is nothing to revoke: see 'redlock list'");
		return CODE_LOST;
	}
	describe_success(locks, text, size);
	return CODE_OK;
}

static int report(const struct args *args, int status, const struct redlock_locks *locks)
{
	char message[1100], name[256];
	int code = describe(status, locks, message, sizeof message);
	if (args->manner.json) {
		locks_json("revoke", locks, code == CODE_LOST ? REDLOCK_EEXPIRED : status, code,
			   message);
	} else if (!args->manner.quiet) {
		locks_print(locks);
		out_escape_string(name, sizeof name, out_name(args->operands[0]));
		if (code == CODE_OK) {
			printf("%s: %s\n", name, message);
		} else {
			fflush(stdout);
			out_note(args->operands[0], "%s", message);
		}
	}
	return code;
}

int verb_revoke(struct args *args)
{
	return locks_search(args, args->operands[0], report);
}
