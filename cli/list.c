/* list.c - the verb list: the locks that are held, as a table or as JSON. */
#include "common/locks.h"
#include "tool.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

/* The name of a semaphore matches its permits, and a name matches itself whatever it contains. */
static bool matches(const char *pattern, const struct redlock_lock_info *lock)
{
	const char *name = lock->resource, *slot = strrchr(name, '#');
	if (strcmp(pattern, name) == 0 || fnmatch(pattern, name, 0) == 0) {
		return true;
	}
	if (lock->holder->role != REDLOCK_ROLE_PERMIT || slot == NULL) {
		return false;
	}
	char *semaphore = strndup(name, (size_t)(slot - name));
	bool is_match = semaphore != NULL && fnmatch(pattern, semaphore, 0) == 0;
	free(semaphore);
	return is_match;
}

static int print(const struct args *args, int status, const struct redlock_locks *locks)
{
	int code = status == 0 ? CODE_OK : CODE_NO_QUORUM;
	char answers[1000], message[1100] = "";
	if (status != 0 || locks->answers < locks->node_count) {
		locks_describe_answers(locks, answers, sizeof answers);
		snprintf(message, sizeof message, "locks may be missing from the list: %s",
			 answers);
	} else if (locks->count == 0) {
		snprintf(message, sizeof message, "no %slock is held",
			 args->operand_count > 0 ? "matching " : "");
	}
	if (args->manner.json) {
		locks_json("list", locks, status, code, message);
	} else {
		locks_print(locks);
		fflush(stdout);
	}
	if (message[0] != '\0') {
		out_note(NULL, "%s", message);
	}
	return code;
}

static int report(const struct args *args, int status, const struct redlock_locks *all)
{
	const struct redlock_lock_info **matching = calloc(all->count + 1, sizeof(void *));
	struct redlock_locks locks = *all;
	if (matching == NULL) {
		out_error(NULL, "out of memory");
		return CODE_SYSTEM;
	}
	locks.locks = matching;
	locks.count = 0;
	for (size_t i = 0; i < all->count; i++) {
		if (args->operand_count == 0 || matches(args->operands[0], all->locks[i])) {
			matching[locks.count++] = all->locks[i];
		}
	}
	int code = print(args, status, &locks);
	free((void *)matching);
	return code;
}

int verb_list(struct args *args)
{
	return locks_search(args, NULL, report);
}
