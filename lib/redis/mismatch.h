/* mismatch.h - finds other clients of the servers whose settings do not fit this client's. */
#ifndef RLK_REDIS_MISMATCH_H
#define RLK_REDIS_MISMATCH_H

#include <hiredis/hiredis.h>
#include <redlock/redlock.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "../core/timers.h"
#include "mismatch_rules.h"

/* The room for this text in a report. */
#define RLK_OTHERS_TEXT_MAX 2048
/* used, client and common: see mismatch_rules.h. */
#define RLK_OTHERS_ARGS 3
#define RLK_OTHERS_NAMED 8
/* A client that has logged in to one server has logged in to all that it can reach within this
 * time, and again to a server that was restarted without its data. So only then does a server
 * without the line of that client count as one that the client does not use. */
#define RLK_OTHERS_ARRIVAL_US 8000000

struct rlk_link;
struct rlk_links;

/* Of all links of a client. */
struct rlk_others {
	enum redlock_mismatch manner;
	const char *key_format;
	struct rlk_timer timer;		/* When to look again. */
	char own[RLK_USED_MAX + 4];	/* Our line, as the last server had it. */
	char text[RLK_OTHERS_TEXT_MAX]; /* What does not fit, in words. */
	/* Of the clients with one line, the same one is named for as long as the line does not fit,
	 * so that the message does not change. */
	struct rlk_named {
		uint64_t used; /* A digest of their line; 0: free. */
		bool found;    /* It was there when we looked last. */
		char who[RLK_WHO_MAX];
	} named[RLK_OTHERS_NAMED];
};

/* Of one link. */
struct rlk_found_others {
	bool asks;	    /* The server has answered once, and may be asked again. */
	bool asked;	    /* It has not answered yet. */
	char *lines;	    /* Of other clients; NULL: it has never answered. */
	bool partial;	    /* Some may be missing. */
	uint64_t heard_us;  /* When the lines came, by our clock. */
	uint64_t server_us; /* When they came, by the server's clock. */
};

/* Fill @argv with the arguments for the scripts that leave our line and read the others. Returns
 * how many; 0: this client does neither. */
int rlk_mismatch_args(struct rlk_link *link, const char *argv[RLK_OTHERS_ARGS]);
/* Note the script's answer: @reply[0] is came, @reply[1] the lines. */
void rlk_mismatch_on_reply(struct rlk_link *link, uint64_t server_us, redisReply *const *reply);
/* The server has answered at log-in: ask it again from time to time. */
void rlk_mismatch_refresh(struct rlk_link *link);
/* This client uses other nodes from now on: tell the servers at once. */
void rlk_mismatch_changed(struct rlk_links *all);
void rlk_mismatch_free(struct rlk_links *all);

#endif
