/* server.c - a TCP server on libuv that takes one lock for each request.
 *
 *   cc server.c -o server $(pkg-config --cflags --libs redlock libuv)
 *   ./server 7001 redis://a redis://b redis://c
 *   echo alice 3000 | nc 127.0.0.1 7001
 *
 * A request is one line: the name of an account, and how many milliseconds to work on it. However
 * many copies of the server run, only one request at a time works on an account. The reply is
 * "done" or "error: REASON". A client withdraws a waiting request by closing its end of the
 * connection. On SIGTERM, the server finishes the requests that it has accepted, and exits.
 *
 *   on_connection -> on_read -> on_acquired -> on_work_done -> on_released -> finish
 */
#include <redlock/redlock.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#define TTL_MS 5000   /* How long a server that crashes keeps an account locked. */
#define WAIT_MS 30000 /* How long a request waits for its lock. */
#define READ_MS 10000 /* How long a client may take to send its request. */

struct request {
	uv_tcp_t socket;
	uv_timer_t timer; /* Limits the time for reading, and then stands in for the work. */
	uv_write_t write;
	struct redlock_lock *lock; /* NULL until the line has been read. */
	char line[64], resource[64], reply[128];
	size_t length;
	uint64_t work_ms;
};

static struct redlock_client *client; /* All requests share its connections. */

static void on_timer_closed(uv_handle_t *timer)
{
	free(timer->data);
}

static void on_socket_closed(uv_handle_t *socket)
{
	struct request *request = socket->data;

	uv_close((uv_handle_t *)&request->timer, on_timer_closed);
}

static void on_written(uv_write_t *write, int status)
{
	(void)status;
	uv_close((uv_handle_t *)write->handle, on_socket_closed);
}

/* Every request ends here. No acquire or release may be pending, because its callback would still
 * be called after the lock is freed. */
static void finish(struct request *request, const char *error)
{
	uv_stream_t *socket = (uv_stream_t *)&request->socket;
	uv_buf_t reply;

	uv_read_stop(socket);
	uv_timer_stop(&request->timer);	  /* Stop the work first, */
	redlock_lock_free(request->lock); /* because this releases a lock that is still held. */

	snprintf(request->reply, sizeof(request->reply), "%s%s\n", error ? "error: " : "done",
		 error ? error : "");
	reply = uv_buf_init(request->reply, (unsigned)strlen(request->reply));
	if (uv_write(&request->write, socket, &reply, 1, on_written) != 0) {
		uv_close((uv_handle_t *)socket, on_socket_closed);
	}
}

/* A report names the Redis servers, so it goes to the log instead of the client. */
static void log_report(int status, const struct redlock_report *report)
{
	struct redlock_error text;

	fprintf(stderr, "%s\n", redlock_report_text(report, status, &text));
}

static void on_released(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	(void)lock;
	if (status != REDLOCK_OK) {
		log_report(status, report);
	}
	/* Only ELOST means that the work may have been unprotected. */
	finish(data, status == REDLOCK_ELOST ? redlock_strerror(status) : NULL);
}

static void on_at_risk_or_lost(struct redlock_lock *lock, int status,
			       const struct redlock_report *report, void *data)
{
	(void)lock;
	log_report(status, report);
	finish(data, "interrupted");
}

static void on_work_done(uv_timer_t *timer)
{
	struct request *request = timer->data;
	int status;

	if (!redlock_lock_held(request->lock)) {
		return; /* The lease has expired, and on_at_risk_or_lost() is called next. */
	}
	printf("end %s\n", request->resource); /* A real server would commit its change here. */
	status = redlock_release(request->lock, on_released, request);
	if (status != REDLOCK_OK) {
		finish(request, redlock_strerror(status));
	}
}

static void on_acquired(struct redlock_lock *lock, int status, const struct redlock_report *report,
			void *data)
{
	struct request *request = data;

	(void)lock;
	if (status != REDLOCK_OK) {
		log_report(status, report);
		finish(request, redlock_strerror(status));
		return;
	}
	printf("begin %s\n", request->resource);
	uv_timer_start(&request->timer, on_work_done, request->work_ms, 0);
}

static void acquire(struct request *request)
{
	struct redlock_lock_options options;
	int status;

	redlock_lock_options_init(&options);
	options.ttl_ms = TTL_MS;
	options.auto_renew = true; /* With a TTL of its own, a lock would otherwise expire. */
	options.on_at_risk = options.on_lost = on_at_risk_or_lost;
	options.data = request;

	status =
		redlock_lock_new(&request->lock, client, request->resource, REDLOCK_TEXT, &options);
	if (status == REDLOCK_OK) {
		status = redlock_acquire(request->lock, WAIT_MS, on_acquired, request);
	}
	if (status != REDLOCK_OK) {
		finish(request, redlock_strerror(status));
	}
}

static void handle_line(struct request *request)
{
	char name[33], digits[6], extra;

	uv_timer_stop(&request->timer);
	if (sscanf(request->line, "%32[a-z0-9]%*[ ]%5[0-9] %c", name, digits, &extra) != 2) {
		finish(request, "expected NAME MILLISECONDS");
		return;
	}
	/* A resource is a Redis key, so never let a client choose all of it. */
	snprintf(request->resource, sizeof(request->resource), "account/%s", name);
	request->work_ms = strtoul(digits, NULL, 10);
	acquire(request);
}

static void on_alloc(uv_handle_t *socket, size_t suggested, uv_buf_t *buffer)
{
	struct request *request = socket->data;

	(void)suggested;
	buffer->base = request->line + request->length;
	buffer->len = sizeof(request->line) - 1 - request->length; /* 0 results in UV_ENOBUFS. */
}

static void on_read(uv_stream_t *socket, ssize_t count, const uv_buf_t *buffer)
{
	struct request *request = socket->data;

	if (request->lock) {
		/* Keep reading only to notice a disconnect. A canceled wait still calls
		 * on_acquired(), and work that has begun is not affected. */
		if (count < 0) {
			uv_read_stop(socket);
			redlock_cancel(request->lock);
		}
	} else if (count < 0) {
		finish(request, uv_strerror((int)count));
	} else if (memchr(buffer->base, '\n', (size_t)count)) {
		handle_line(request);
	} else {
		request->length += (size_t)count;
	}
}

static void on_read_timeout(uv_timer_t *timer)
{
	finish(timer->data, "no request");
}

static void on_connection(uv_stream_t *listener, int status)
{
	struct request *request;

	if (status != 0) {
		fprintf(stderr, "cannot accept: %s\n", uv_strerror(status));
		return;
	}
	request = calloc(1, sizeof(*request));
	if (!request) {
		abort();
	}
	uv_tcp_init(listener->loop, &request->socket);
	uv_timer_init(listener->loop, &request->timer);
	request->socket.data = request->timer.data = request;
	uv_timer_start(&request->timer, on_read_timeout, READ_MS, 0);
	if ((status = uv_accept(listener, (uv_stream_t *)&request->socket)) ||
	    (status = uv_read_start((uv_stream_t *)&request->socket, on_alloc, on_read))) {
		finish(request, uv_strerror(status));
	}
}

static void stop_listening(uv_signal_t *sigterm, int signum)
{
	(void)signum;
	uv_close(sigterm->data, NULL);
	uv_close((uv_handle_t *)sigterm, NULL);
}

/* Returns when the listener is closed and the last request has finished. */
static int serve(uv_loop_t *loop, int port)
{
	struct sockaddr_in address;
	uv_signal_t sigterm;
	uv_tcp_t listener;
	int status;

	uv_tcp_init(loop, &listener);
	uv_signal_init(loop, &sigterm);
	sigterm.data = &listener;
	uv_signal_start(&sigterm, stop_listening, SIGTERM);
	uv_ip4_addr("127.0.0.1", port, &address);
	if ((status = uv_tcp_bind(&listener, (const struct sockaddr *)&address, 0)) ||
	    (status = uv_listen((uv_stream_t *)&listener, SOMAXCONN, on_connection))) {
		fprintf(stderr, "cannot listen on port %d: %s\n", port, uv_strerror(status));
		stop_listening(&sigterm, 0);
	}
	uv_run(loop, UV_RUN_DEFAULT);
	return status;
}

int main(int argc, char **argv)
{
	const char *const *urls = (const char *const *)argv + 2;
	long port = argc > 1 ? strtol(argv[1], NULL, 10) : 0;
	uv_loop_t *loop = uv_default_loop();
	struct redlock_error error;
	int status;

	if (port < 1 || port > 65535) {
		fprintf(stderr, "usage: server PORT [URL...]\n");
		return 64;
	}
	if (redlock_client_new(&client, loop, urls, (size_t)argc - 2, NULL, &error) != 0) {
		fprintf(stderr, "%s\n", error.text);
		return 64;
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	signal(SIGPIPE, SIG_IGN);     /* A client may be gone when its reply is written. */
	redlock_client_unref(client); /* Idle connections to Redis do not keep the loop running. */
	status = serve(loop, (int)port);

	redlock_client_close(client, NULL, NULL);
	uv_run(loop, UV_RUN_DEFAULT); /* Completes the last releases. */
	return uv_loop_close(loop) != 0 || status != 0;
}
