/* options.h - the options that the host sets, one by one, before it creates a client or a lock. */
#ifndef RLK_WASM_OPTIONS_H
#define RLK_WASM_OPTIONS_H

#include <redlock/redlock.h>

struct rlk_wasm_options {
	struct {
		struct redlock_options options;
		bool credentials, trace, on_quorum; /* Which callbacks the program has set. */
		bool tls; /* The program has supplied its own TLS configuration. */
	} client;
	struct {
		struct redlock_lock_options options;
		uint64_t wait_ms;
		bool on_waiting;
	} lock;
};

extern struct rlk_wasm_options rlk_wasm_options;

#endif
