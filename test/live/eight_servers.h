/* eight_servers.h - eight servers: three old ones, and then five new ones. */
#ifndef REDLOCK_TEST_EIGHT_SERVERS_H
#define REDLOCK_TEST_EIGHT_SERVERS_H

#include "rig.h"

#define OLD 3
#define NEW 5
#define ALL (OLD + NEW)

static inline void rig_8(void)
{
	rig_open(ALL, NULL);
	rig.options.node_timeout_ms = 1000;
}

static inline void kill_servers(size_t first, size_t end)
{
	while (first < end) {
		server_kill(&rig.servers.at[first++]);
	}
}

#endif
