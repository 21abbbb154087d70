/* options.h - the options that the program sets, one by one, before it makes a client or a lock. */
#ifndef RLK_WASM_OPTIONS_H
#define RLK_WASM_OPTIONS_H

#include <redlock/redlock.h>

struct rlk_wasm_options {
	struct {
		struct redlock_options options;
		bool credentials, trace, on_quorum; /* The program has given a function. */
		bool tls; /* It has given a configuration for its own TLS. */
	} client;
	struct {
		struct redlock_lock_options options;
		uint64_t wait_ms;
		bool on_waiting;
	} lock;
};

extern struct rlk_wasm_options rlk_wasm_options;

#endif
