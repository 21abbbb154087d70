/* unistd.h - adds user and group IDs to WASI's header. system.c defines the functions. */
#ifndef RLK_WASM_UNISTD_H
#define RLK_WASM_UNISTD_H

#include_next <unistd.h>

uid_t getuid(void);
uid_t geteuid(void);
gid_t getgid(void);
gid_t getegid(void);

#endif
