/* twin_scripts.h - which test compares each script with the simulator's copy of it. */
#ifndef REDLOCK_TEST_TWIN_SCRIPTS_H
#define REDLOCK_TEST_TWIN_SCRIPTS_H

#include "rig.h"

/* TWIN_NAME is test_name_vs_sim.c. */
enum twin_comparison { TWIN_COMMANDS = 1, TWIN_RESTART_GUARD, TWIN_TERM };

/* Fails unless @server has run all the scripts of @comparison, and every other script has another
 * comparison or a reason for having none. Call it after comparing every reply of @server. */
void twin_assert_compared(struct server *server, enum twin_comparison comparison);

#endif
