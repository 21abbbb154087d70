/* subscriber.h - a client that listens to one fake node, and what that publishes. */
#ifndef REDLOCK_TEST_SUBSCRIBER_H
#define REDLOCK_TEST_SUBSCRIBER_H

#include <stdio.h>
#include <string.h>

#include "fixture.h"
#include "subscribe_spy.h"

/* What a server would send: any array of three; or a message to our channel. Lent until the next
 * call. */
static inline const char *said(const char *kind, const char *channel, const char *payload)
{
	static char text[512];

	(void)snprintf(text, sizeof text, "*3\r\n$%zu\r\n%s\r\n$%zu\r\n%s\r\n$%zu\r\n%s\r\n",
		       strlen(kind), kind, strlen(channel), channel, strlen(payload), payload);
	return text;
}

static inline const char *message(const char *payload)
{
	return said("message", ear_channel(client), payload);
}

/* To connections that listen; @times in one write. */
static inline void publish(const char *text, size_t times)
{
	fake_say(fakes[0], true, &(struct fake_bytes){.unit = text, .times = times});
}

#define NEXT "n00000001000000021500"

/* One fake node that is up, and is listened to. */
static inline void start_listening(void)
{
	company_up(0, 1, NULL);
	ear_expect_listens(client, 0);
}

#endif
