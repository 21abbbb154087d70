/* control.c - the tool's end of the guardian: forks it, sends it orders and receives its reports.
 * If the guardian is killed, this file kills the command in its place. */
#include "guardian.h"

#include "../tool.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif

static int fork_guardian(struct control *control, const struct command *command)
{
	int ends[2];
	sigset_t all;
	sigset_t before;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
		return errno;
	}
	/* The guardian starts with every signal blocked: there is no moment when
	 * Ctrl-C could end it. */
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &before);
	control->guardian = fork();
	if (control->guardian == 0) {
		close(ends[0]);
		guardian_run(command, &control->job, ends[1]);
	}
	int error = control->guardian < 0 ? errno : 0;
	sigprocmask(SIG_SETMASK, &before, NULL);
	close(ends[1]);
	control->socket = ends[0];
	if (error != 0) {
		close(control->socket);
		control->guardian = 0;
		return error;
	}
	setpgid(control->guardian, control->guardian);
#ifdef __linux__
	/* If the guardian is killed, the tool adopts COMMAND's processes. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
#endif
	return 0;
}

int control_fork_guardian(struct control *control, struct command *command)
{
	/* A shell that executes redlock in its own place leaves its background jobs to it. */
	bool has_strangers = process_has_children();
	*control = (struct control){.socket = -1, .lock_name = command->lock_name};
	int error = job_init(&control->job);
	if (error == 0) {
		error = lifeline_open(&command->lifeline);
	}
	if (error == 0) {
		error = fork_guardian(control, command);
	}
	control->job.has_strangers = has_strangers;
	return error;
}

static void reap_guardian(struct control *control)
{
	while (control->guardian > 0 && waitpid(control->guardian, NULL, 0) < 0 && errno == EINTR) {
	}
	control->guardian = 0;
}

void control_reap(struct control *control)
{
	pid_t pid;
	while ((pid = waitpid(-1, NULL, WNOHANG)) > 0) {
		if (pid == control->guardian) {
			control->guardian = 0;
		}
	}
}

/* The guardian was killed: do its work. Blocks for a short time at most; there
 * is nothing more important to do. */
static void take_over(struct control *control)
{
	struct job *job = &control->job;
	if (job->group == 0) {
		return;
	}
	/* The guardian's socket closes before its children become ours. */
	reap_guardian(control);
	job_halt(job); /* Nothing renews the lease during the scans. */
	while (!job_is_gone(job)) {
		if (job_is_overdue(job)) {
			control->goes_on = orphans_report_survivors(control->lock_name, job);
			return;
		}
		bool first = !job->killed;
		job_kill(job);
		if (first) {
			orphans_report_killed(control->lock_name, job, GUARDIAN_NAME " was killed");
		}
		clock_sleep_ms(SCAN_MS);
		control_reap(control);
	}
}

static void end(struct control *control, const struct news *news)
{
	control->over = true;
	uv_poll_stop(&control->poll);
	control->cb(control, news, control->data);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct control *control = poll->data;
	struct news news;
	(void)status;
	(void)events;
	while (!control->over) {
		ssize_t got = recv(control->socket, &news, sizeof news, MSG_DONTWAIT);
		if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
			return;
		}
		/* ECONNRESET comes once if the guardian has ended with an order unread, such as a
		 * renewal. Its last reports, or the end of the socket, come behind that. */
		if (got < 0 && (errno == EINTR || errno == ECONNRESET)) {
			continue;
		}
		if (got != (ssize_t)sizeof news) {
			take_over(control);
			end(control, NULL);
			return;
		}
		if (news.kind == NEWS_STARTED) {
			control->job.group = news.value;
		}
		if (news.kind == NEWS_GONE || news.kind == NEWS_REFUSED) {
			control->goes_on = news.goes_on;
			end(control, &news);
			return;
		}
		control->cb(control, &news, control->data);
	}
}

int control_watch(struct control *control, uv_loop_t *loop, control_cb cb, void *data)
{
	control->cb = cb;
	control->data = data;
	int error = uv_poll_init(loop, &control->poll, control->socket);
	if (error != 0) {
		return error;
	}
	control->poll.data = control;
	control->polling = true;
	return uv_poll_start(&control->poll, UV_READABLE | UV_DISCONNECT, on_readable);
}

void control_order(struct control *control, const struct order *order)
{
	/* If the guardian is gone, the end of the socket will tell. */
	send(control->socket, order, sizeof *order, MSG_NOSIGNAL);
}

void control_signal(struct control *control, int signum)
{
	control_order(control, &(struct order){.kind = ORDER_SIGNAL, .signum = signum});
}

void control_wake(const struct control *control)
{
	if (control->guardian > 0) {
		kill(control->guardian, SIGCONT);
	}
}

void control_kill(struct control *control)
{
	control_order(control, &(struct order){.kind = ORDER_KILL});
	control_wake(control);
}

void control_unwatch(struct control *control)
{
	if (control->polling) {
		uv_close((uv_handle_t *)&control->poll, NULL);
		control->polling = false;
	}
}

void control_dismiss(struct control *control)
{
	close(control->socket);
	control_wake(control);
	reap_guardian(control);
}
