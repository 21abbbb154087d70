/* signals.c - signals as events of the loop. */
#include "session.h"

#include "../tool.h"

#include <signal.h>
#include <stdbool.h>
#include <stdio.h>

static void (*libuv_handler)(int signum);
static volatile sig_atomic_t got_int;
static volatile sig_atomic_t got_ctrl_c; /* An INT came from the terminal. */

static void on_int(int signum, siginfo_t *info, void *context)
{
	(void)info;
	(void)context;
	got_int = 1;
#ifdef SI_KERNEL
	if (info->si_code == SI_KERNEL) {
		got_ctrl_c = 1;
	}
#endif
	libuv_handler(signum);
}

/* libuv does not report who sent a signal, so wrap its handler. Closing the handle still restores
 * the default action. */
static void watch_sender_of_int(void)
{
	struct sigaction action;
	if (sigaction(SIGINT, NULL, &action) == 0 && (action.sa_flags & SA_SIGINFO) == 0) {
		libuv_handler = action.sa_handler;
		action.sa_sigaction = on_int;
		action.sa_flags |= SA_SIGINFO;
		sigaction(SIGINT, &action, NULL);
	}
}

static void on_signal(uv_signal_t *handle, int signum)
{
	struct signals *signals = handle->data;
	signals->cb(signum, signals->data);
}

static bool ignored(int signum)
{
	struct sigaction now;
	return sigaction(signum, NULL, &now) == 0 && now.sa_handler == SIG_IGN;
}

int signals_watch(struct signals *signals, uv_loop_t *loop, const int *list, signals_cb cb,
		  void *data)
{
	signals->count = 0;
	signals->cb = cb;
	signals->data = data;
	for (; *list != 0 && signals->count < SIGNALS_MAX; list++) {
		uv_signal_t *handle = &signals->handles[signals->count];
		if (ignored(*list)) {
			continue;
		}
		int error = uv_signal_init(loop, handle);
		if (error != 0) {
			return error;
		}
		handle->data = signals;
		signals->count++;
		error = uv_signal_start(handle, on_signal, *list);
		if (error != 0) {
			return error;
		}
		if (*list == SIGINT) {
			watch_sender_of_int();
		}
	}
	return 0;
}

void signals_close(struct signals *signals)
{
	for (size_t i = 0; i < signals->count; i++) {
		uv_close((uv_handle_t *)&signals->handles[i], NULL);
	}
	signals->count = 0;
}

void signals_die_of_ctrl_c(int code, bool int_at_terminal)
{
	if (code != CODE_SIGNAL + SIGINT) {
		return;
	}
	fflush(NULL);
	if (got_ctrl_c) {
		raise(SIGINT);
	} else if (int_at_terminal && !got_int) {
		/* Ctrl-C reached COMMAND only; it was also meant for our caller. */
		kill(0, SIGINT);
	}
}
