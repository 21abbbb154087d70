/* exists.h - EXISTS in place of the scripts of a peek. */
#ifndef RLK_EXISTS_H
#define RLK_EXISTS_H

#include "link.h"

/* Encodes an EXISTS for @command, or returns false if the script is the better choice. */
bool rlk_exists_encode(struct rlk_link *link, const struct rlk_request *request,
		       const struct rlk_command *command);
/* Call with each reply to an inspection. Returns true, and fills in @answer, if a script of a peek
 * or its EXISTS has found no key. */
bool rlk_exists_heard(struct rlk_link *link, const struct rlk_request *request,
		      const redisReply *reply, struct rlk_answer *answer);
/* The EXISTS for @command has found a key or has failed, so the script follows. */
void rlk_exists_missed(struct rlk_link *link, const struct rlk_command *command,
		       const redisReply *reply);

#endif
