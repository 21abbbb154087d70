/* explain.h - turns a status and a report into an error message. */
#ifndef RLK_CLIENT_EXPLAIN_H
#define RLK_CLIENT_EXPLAIN_H

#include <redlock/redlock.h>

/* Write the whole message to @error. It names the lock unless @resource is NULL. @client is NULL if
 * it is unknown. Returns @status. */
int rlk_explain(struct redlock_error *error, const struct redlock_client *client,
		const char *resource, size_t len, int status, const struct redlock_report *report);
/* Like rlk_explain(), but with @text instead of the details from a report. */
void rlk_explain_as(struct redlock_error *error, const char *resource, size_t len, int status,
		    const char *text);
/* Append the nodes and the next step to the message in @error. @error and @report may be NULL. */
void rlk_explain_nodes(struct redlock_error *error, const struct redlock_report *report);

#endif
