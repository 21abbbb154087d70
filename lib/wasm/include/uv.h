/* uv.h - the subset of libuv that the shared sources use. loop.c and system.c implement it. */
#ifndef RLK_WASM_UV_H
#define RLK_WASM_UV_H

#include <stddef.h>
#include <stdint.h>

enum { UV_READABLE = 1, UV_WRITABLE = 2 };

typedef struct uv_loop_s uv_loop_t;
typedef struct uv_handle_s uv_handle_t;
typedef struct uv_prepare_s uv_prepare_t;
typedef struct uv_check_s uv_check_t;
typedef struct uv_timer_s uv_timer_t;
typedef struct uv_idle_s uv_idle_t;
typedef struct uv_poll_s uv_poll_t;
typedef void (*uv_close_cb)(uv_handle_t *handle);
typedef void (*uv_prepare_cb)(uv_prepare_t *handle);
typedef void (*uv_check_cb)(uv_check_t *handle);
typedef void (*uv_timer_cb)(uv_timer_t *handle);
typedef void (*uv_idle_cb)(uv_idle_t *handle);
typedef void (*uv_poll_cb)(uv_poll_t *handle, int status, int events);

#define RLK_UV_HANDLE                                                                              \
	void *data;                                                                                \
	uv_loop_t *loop;                                                                           \
	uv_close_cb on_closed;                                                                     \
	uv_handle_t *next_closing;

struct uv_handle_s {
	RLK_UV_HANDLE
};
struct uv_prepare_s {
	RLK_UV_HANDLE
	uv_prepare_cb cb;
};
struct uv_check_s {
	RLK_UV_HANDLE
	uv_check_cb cb;
};
struct uv_timer_s {
	RLK_UV_HANDLE
	uv_timer_cb cb;
	double due_ms; /* -1 if the timer is stopped. */
};
struct uv_idle_s {
	RLK_UV_HANDLE
};
struct uv_poll_s {
	RLK_UV_HANDLE
	uv_poll_cb cb;
	int fd, events;
};
/* A module instance has one client, so there is at most one of each of these four handles. */
struct uv_loop_s {
	uv_prepare_t *prepare;
	uv_check_t *check;
	uv_timer_t *timer;
	uv_idle_t *idle; /* NULL unless it is active. */
	uv_handle_t *closing;
};

int uv_prepare_init(uv_loop_t *loop, uv_prepare_t *handle);
int uv_prepare_start(uv_prepare_t *handle, uv_prepare_cb cb);
int uv_check_init(uv_loop_t *loop, uv_check_t *handle);
int uv_check_start(uv_check_t *handle, uv_check_cb cb);
int uv_timer_init(uv_loop_t *loop, uv_timer_t *handle);
int uv_timer_start(uv_timer_t *handle, uv_timer_cb cb, uint64_t timeout_ms, uint64_t repeat_ms);
int uv_timer_stop(uv_timer_t *handle);
int uv_idle_init(uv_loop_t *loop, uv_idle_t *handle);
int uv_idle_start(uv_idle_t *handle, uv_idle_cb cb);
int uv_idle_stop(uv_idle_t *handle);
void uv_update_time(uv_loop_t *loop);
int uv_poll_init_socket(uv_loop_t *loop, uv_poll_t *handle, int fd);
int uv_poll_start(uv_poll_t *handle, int events, uv_poll_cb cb);
int uv_poll_stop(uv_poll_t *handle);
void uv_close(uv_handle_t *handle, uv_close_cb cb);
/* The host keeps its own loop alive, and the module is single-threaded, so these are stubs. */
typedef int uv_thread_t;
static inline void uv_ref(uv_handle_t *handle)
{
	(void)handle;
}
static inline void uv_unref(uv_handle_t *handle)
{
	(void)handle;
}
static inline uv_thread_t uv_thread_self(void)
{
	return 0;
}
static inline int uv_thread_equal(const uv_thread_t *a, const uv_thread_t *b)
{
	return *a == *b;
}
int uv_random(uv_loop_t *loop, void *request, void *bytes, size_t len, unsigned flags, void *cb);
int uv_exepath(char *path, size_t *size);
int uv_os_gethostname(char *name, size_t *size);

#endif
