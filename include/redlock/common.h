/* common.h - declarations that all public headers share. Included by redlock.h. */
#ifndef REDLOCK_COMMON_H
#define REDLOCK_COMMON_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#if defined(__GNUC__)
#define REDLOCK_API __attribute__((visibility("default")))
#else
#define REDLOCK_API
#endif

struct uv_loop_s;
struct redlock_client;
struct redlock_lock;

#endif
