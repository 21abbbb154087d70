/* mismatch.h - other clients of the nodes whose settings do not fit. */
#ifndef CLI_MISMATCH_H
#define CLI_MISMATCH_H

#include <redlock/redlock.h>

/* Warn of each difference that the client has found, once. */
void mismatch_warn(const struct redlock_client *client, const char *name);

#endif
