/* elusive_job.c - a job that is hard to follow in /proc, in the way that its argument names.
 *
 * It holds flock() on descriptor 3 for as long as any part of it runs, and prints a line when it is
 * ready. It exits by itself after a minute, or when that file is deleted. */
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define HELD_FD 3

static bool keep_forking;
static volatile sig_atomic_t had_term;

static void on_term(int signum)
{
	(void)signum;
	had_term = 1;
}

static void *work(void *unused)
{
	time_t end = time(NULL) + 60;
	struct stat held;
	(void)unused;
	puts("ready");
	fflush(stdout);
	while (time(NULL) < end && fstat(HELD_FD, &held) == 0 && held.st_nlink > 0) {
		if (!keep_forking || !had_term) {
			usleep(10000);
		} else if (fork() > 0) {
			break;
		}
	}
	_exit(0);
}

int main(int argc, char **argv)
{
	pthread_t thread;
	if (argc != 2 || flock(HELD_FD, LOCK_EX) != 0) {
		return 1;
	}
	sigaction(SIGTERM, &(struct sigaction){.sa_handler = on_term}, NULL);
	keep_forking = strcmp(argv[1], "keep-forking") == 0;
	if (strcmp(argv[1], "odd-name") == 0) {
		prctl(PR_SET_NAME, ") Z 1 1 1\n(");
	} else if (strcmp(argv[1], "exit-main-thread") == 0) {
		pthread_create(&thread, NULL, work, NULL);
		pthread_exit(NULL);
	}
	work(NULL);
}
