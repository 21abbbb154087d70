/* fork_gate.h - keeps fork() from copying locks that the library's calls are holding. */
#ifndef RLK_SYSTEM_FORK_GATE_H
#define RLK_SYSTEM_FORK_GATE_H

/* The gates, in the order in which fork() closes them. */
enum rlk_fork_gate {
	RLK_GATE_LOOKUP, /* For getaddrinfo(), which may wait for the network. */
	RLK_GATE_BRIEF,	 /* For calls that only compute, such as those of OpenSSL. */
	RLK_GATE_COUNT
};

/* Between these two calls, fork() in another thread waits. Any number of threads can be inside a
 * gate, and a thread may enter the same gate again. It must not call the program from there, not
 * even its allocator, because the forking thread may hold the program's locks. */
void rlk_fork_gate_enter(enum rlk_fork_gate which);
void rlk_fork_gate_leave(enum rlk_fork_gate which);

#endif
