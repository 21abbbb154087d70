/* proxy.c - a bad network in front of all nodes, in one process, on loopback.
 *
 *   chaos_proxy HOST:PORT...      prints a port for each, then does as it is told on its input:
 *
 *   delay N MS JITTER     what comes in from now on goes on so much later, each way
 *   hold N WAY 0|1        nothing goes on that way (0: to the node, 1: from it)
 *   refuse N 0|1          clients that connect are hung up on
 *   cut N                 reset all connections; what they carry is lost
 *
 * It answers each line with "done", and ends with its input. */
#include "proxy.h"

#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#define NODES_MAX 9
#define PRIORITY (-10) /* A network waits for no processor. */

static struct proxy *nodes[NODES_MAX];
static unsigned node_count;

static void obey(const char *line)
{
	unsigned node, first, second;

	if (sscanf(line, "%*s %u", &node) != 1 || node >= node_count) {
		(void)fprintf(stderr, "chaos_proxy: which node? %s", line);
	} else if (sscanf(line, "delay %*u %u %u", &first, &second) == 2) {
		proxy_delay(nodes[node], PROXY_TO_SERVER, first);
		proxy_delay(nodes[node], PROXY_TO_CLIENT, first);
		proxy_welcome(nodes[node], false, second);
	} else if (sscanf(line, "hold %*u %u %u", &first, &second) == 2 && first < 2) {
		proxy_hold(nodes[node], (enum proxy_way)first, second != 0);
	} else if (sscanf(line, "refuse %*u %u", &first) == 1) {
		proxy_welcome(nodes[node], first != 0, 0);
	} else if (line[0] == 'c') {
		proxy_cut(nodes[node]);
	} else {
		(void)fprintf(stderr, "chaos_proxy: what is that? %s", line);
	}
}

int main(int argc, char **argv)
{
	char line[128], host[64];
	unsigned port;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)setpriority(PRIO_PROCESS, 0, PRIORITY); /* Where that is allowed. */
	for (int i = 1; i < argc && node_count < NODES_MAX; i++) {
		if (sscanf(argv[i], "%63[^:]:%u", host, &port) != 2) {
			(void)fprintf(stderr, "chaos_proxy: %s is not HOST:PORT\n", argv[i]);
			return 64;
		}
		nodes[node_count] = proxy_new_to(host, port);
		(void)printf("%u\n", proxy_port(nodes[node_count++]));
	}
	(void)fflush(stdout);
	while (fgets(line, sizeof line, stdin)) {
		obey(line);
		(void)puts("done");
		(void)fflush(stdout);
	}
	return 0;
}
