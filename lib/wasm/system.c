/* system.c - system functions that WASI lacks, or implements more slowly than the host. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>
#include <wasi/libc-environ.h>

#include "../config/settings.h"
#include "../redis/platform.h"
#include "api.h"
#include "host.h"

int clock_gettime(clockid_t clock, struct timespec *time)
{
	double ms = clock == CLOCK_REALTIME ? host_wall() : host_clock();

	time->tv_sec = (time_t)(ms / 1000);
	time->tv_nsec = (long)((ms - (double)time->tv_sec * 1000) * 1e6);
	return 0;
}

int uv_random(uv_loop_t *loop, void *request, void *bytes, size_t len, unsigned flags, void *cb)
{
	(void)loop, (void)request, (void)flags, (void)cb;
	return host_random(bytes, len) ? 0 : -1;
}

int uv_exepath(char *path, size_t *size)
{
	host_name(RLK_HOST_PROGRAM, path, *size);
	return 0;
}

int uv_os_gethostname(char *name, size_t *size)
{
	host_name(RLK_HOST_MACHINE, name, *size);
	return 0;
}

pid_t getpid(void)
{
	return host_process();
}

bool rlk_is_windows(void)
{
	return host_is_windows() != 0;
}

/* libc caches the environment in two allocations: the strings, and the array of pointers. */
void rlk_environment_forget(void)
{
	char **all = __wasilibc_get_environ(), *texts = all[0];

	__wasilibc_deinitialize_environ();
	if (texts != NULL) {
		free(texts);
		free(all);
	}
}

/* ---- Fork detection, which the module does not need ------------------------------------------ */

void rlk_process_note(struct rlk_process *process)
{
	static const unsigned char here = 1;

	process->here = &here;
	process->pid = getpid();
}

void rlk_process_forget(struct rlk_process *process)
{
	(void)process;
}

void rlk_links_forked(struct rlk_links *links)
{
	(void)links;
}

/* ---- Users ----------------------------------------------------------------------------------- */

uid_t geteuid(void)
{
	return (uid_t)host_user();
}

/* The program is treated as not setuid, so the real and effective IDs are equal. */
uid_t getuid(void)
{
	return geteuid();
}

gid_t getgid(void)
{
	return 0;
}

gid_t getegid(void)
{
	return 0;
}

/* A failed assertion terminates this instance of the module, but not the program. */
_Noreturn void __assert_fail(const char *what, const char *file, int line, const char *function)
{
	char text[256];

	snprintf(text, sizeof text, "%s, %s:%d, %s()", what, file, line, function);
	host_fail(text);
}
