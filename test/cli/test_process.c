/* test_process.c - reading /proc, and signaling a process whose ID may have been reused. */
#include "guardian/process.h"

#include "suite.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#define STAT(name, state, threads)                                                                 \
	"7 (" name ") " state " 6 5 4 0 -1 4194368 1 0 0 0 0 0 0 0 20 0 " threads                  \
	" 0 5000000000 1\n"

TEST(a_name_is_not_mistaken_for_the_fields_after_it)
{
	struct process process;
	ck_assert(process_parse(&process, STAT(") Z 1 1 1\n(", "S", "1")));
	ck_assert_str_eq(process.name, ") Z 1 1 1\n(");
	ck_assert(process.parent == 6 && process.group == 5 && process.session == 4);
	ck_assert(process.started == 5000000000 && process.only_forked && !process.exited);
	ck_assert(!process_parse(&process, "7 (cut short) S 6"));
	ck_assert(!process_parse(&process, ""));
}

TEST(a_process_has_exited_only_when_all_of_its_threads_have)
{
	struct process process;
	ck_assert(process_parse(&process, STAT("", "Z", "1")) && process.exited);
	ck_assert(process_parse(&process, STAT("", "Z", "2")) && !process.exited);
}

TEST(a_later_process_with_the_same_id_is_not_signaled)
{
	struct process child;
	int status;
	pid_t pid = fork();
	if (pid == 0) {
		sleep(30);
		_exit(0);
	}
	ck_assert_int_eq(process_read(&child, pid), 0);
	struct process earlier = child;
	earlier.started--;
	process_signal(&earlier, SIGKILL);
	process_signal(&child, SIGUSR1);
	ck_assert_int_eq(waitpid(pid, &status, 0), pid);
	ck_assert(WIFSIGNALED(status) && WTERMSIG(status) == SIGUSR1);
}

SUITE("process", NULL, NULL)
