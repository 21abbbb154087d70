/* assumptions.h - the only reasons for which a schedule is left out, or a result is excused.
 *
 * There are two kinds. An *assumption* is one of the five in docs/design.md: the world can break
 * it, and the lock is then unsafe. The generator names it by calling sim_assumes(), so that --lift
 * can take it away.
 *
 * A *law* holds in every world, so it has no switch. Comments cite one as "Law of silence", for
 * example. test/README.md lists them. */
#ifndef REDLOCK_TEST_ASSUMPTIONS_H
#define REDLOCK_TEST_ASSUMPTIONS_H

#include <stdbool.h>

enum sim_assumption {
	SIM_STEADY_CLOCKS,    /* Clocks run steadily. */
	SIM_VISIBLE_LOSS,     /* Lost data leaves a trace. */
	SIM_STABLE_ADDRESSES, /* An address does not pass to a running server. */
	SIM_CLIENTS_AGREE,    /* On the servers, the settings, and who may use a token. */
	SIM_STEADY_WITNESSES, /* Witnesses never go back. */
	SIM_ASSUMPTIONS
};

/* A set of enum sim_assumption. The judges never read it. */
extern unsigned sim_lifted;

static inline bool sim_assumes(enum sim_assumption assumption)
{
	return (sim_lifted >> assumption & 1) == 0;
}

#endif
