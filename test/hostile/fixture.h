/* fixture.h - one client among fakes and real servers. */
#ifndef REDLOCK_TEST_FIXTURE_H
#define REDLOCK_TEST_FIXTURE_H

#include "fake_server.h"
#include "suite.h"

#define NAME "orders:17"
#define PASSWORD "hunter2-hunter2"
#define FAKES_MAX 3
#define REALS_MAX 3

extern struct fake *fakes[FAKES_MAX];
extern struct redlock_client *client;

/* Fixtures: servers for all of them, and an open loop; and the end, however far a test came. */
void company_start(void);
void company_close(void);
/* main() of a program whose tests run between them. */
#define COMPANY(name)                                                                              \
	int main(void)                                                                             \
	{                                                                                          \
		return rig_run(suite_of(name, company_start, company_close));                      \
	}

/* @count fakes of one kind, and a client of them and of so many real nodes before them. */
void company_open(size_t reals, size_t count, const struct fake_cue *cue);
/* The same, and all are up. */
void company_up(size_t reals, size_t count, const struct fake_cue *cue);
/* Another client of the same nodes. The test closes it. */
struct redlock_client *company_client(void);
/* The client and its fakes go, and it never traced a secret; others may come. */
void company_end(void);

/* Run until the first fake has heard such a command so often. */
void company_until_heard(enum fake_at at, unsigned times);
/* Everything that a client said in its trace is free of this. */
void company_never_said(const char *secret);
/* Most address space that this process ever had, in bytes. */
size_t company_peak(void);

#endif
