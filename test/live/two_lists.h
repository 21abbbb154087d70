/* two_lists.h - clients with lists of the old and the new servers; for one file of tests each. */
#ifndef REDLOCK_TEST_TWO_LISTS_H
#define REDLOCK_TEST_TWO_LISTS_H

#include "eight_servers.h"

static struct redlock_client *client;

/* "old" and "new" are all of them, a digit is a single server. */
static inline size_t list(const char *lists, const char *urls[2 * ALL + 1])
{
	size_t count = 0;

	for (; *lists != '\0'; lists++) {
		if (*lists == 'o' || *lists == 'n') {
			size_t first = *lists == 'o' ? 0 : OLD, end = *lists == 'o' ? OLD : ALL;

			while (first < end) {
				urls[count++] = rig.urls[first++];
			}
			lists += 2;
		} else if (*lists == '|') {
			urls[count++] = "|";
		} else if (*lists != ' ') {
			urls[count++] = rig.urls[*lists - '0'];
		}
	}
	return count;
}

static inline int open_with(const char *lists, struct redlock_error *error)
{
	const char *urls[2 * ALL + 1];

	return redlock_client_new(&client, &rig.loop, urls, list(lists, urls), &rig.options, error);
}

static inline void open_client(const char *lists)
{
	struct redlock_error error;

	ck_assert_msg(open_with(lists, &error) == 0, "%s", error.text);
	rig_wait_connected(client, redlock_client_node_count(client));
}

#endif
