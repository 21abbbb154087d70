/* reason.h - why nodes do not vote, and what to do about it. */
#ifndef CLI_REASON_H
#define CLI_REASON_H

#include "outcome.h"
#include "explain.h"

/* Room for the reasons of several nodes, and for the explanation of the restart guard. */
#define REASON_MAX 1400

/* "a:7301, b:7301: Connection refused (start the server there, or correct the address); c:7301:
 * ...": each node that has neither granted nor refused. "" if there is none. */
void reason_list(const struct outcome *outcome, char *text, size_t size);

/* Say @message about the lock @name, and behind it what reason_list() has. */
void reason_note(const struct outcome *outcome, const char *name, const char *message);

/* Say why the lock NAME could not be had. @message: the outcome in short, as in JSON. @owner: see
 * owner_find(). Silent where --quiet-if-held asks for it: another owner has the lock. */
void reason_say(const struct args *args, const struct outcome *outcome, enum owner owner,
		const char *message);

/* After an acquire: warn that failovers of its nodes may go unnoticed, unless the user accepts
 * that. */
void reason_warn(const struct args *args, const struct outcome *outcome);

#endif
