/* loop.c - the loop of a client that has a thread of its own. */
#include <unistd.h>
#include <uv.h>

#include "../client/client.h"
#include "blocking_parts.h"

/* Of libuv 1.44: what it polls, its wake-up, and two pipes for signals. */
#define FILES_OF_A_LOOP 6

/* libuv ends the program if it cannot open the files of its first loop: so see whether it could. */
static bool may_open_files(void)
{
	uv_file pipes[FILES_OF_A_LOOP / 2][2];
	int count = 0, error = 0;

	while (count < FILES_OF_A_LOOP / 2 && error == 0) {
		error = uv_pipe(pipes[count], 0, 0);
		count += error == 0;
	}
	while (count-- > 0) {
		close(pipes[count][0]);
		close(pipes[count][1]);
	}
	return error == 0;
}

int rlk_loop_open(uv_loop_t *loop, uv_async_t *wake, uv_async_cb on_wake,
		  struct redlock_error *error)
{
	int failed = may_open_files() ? uv_loop_init(loop) : UV_EMFILE;

	if (failed == 0) {
		failed = uv_async_init(loop, wake, on_wake);
		if (failed != 0) {
			uv_loop_close(loop);
		}
	}
	if (failed == UV_EMFILE || failed == UV_ENFILE) {
		return rlk_error(error, REDLOCK_ENOMEM,
				 "too many open files: a client needs %d and one for each node; "
				 "raise the limit (ulimit -n), or close some",
				 FILES_OF_A_LOOP);
	}
	return failed == 0 ? 0 : REDLOCK_ENOMEM;
}
