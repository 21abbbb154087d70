/* term_record.h - writes the term of a group's master at login, and reads it again at each poll. */
#ifndef RLK_REDIS_TERM_RECORD_H
#define RLK_REDIS_TERM_RECORD_H

struct rlk_link;

/* Call before the enrol script is sent. The login fails unless this is the confirmed master. */
void rlk_term_record_identify(struct rlk_link *link);
/* Call after that script. Unless the login fails, it sets the term in link->login, and calls @done.
 */
void rlk_term_record_write(struct rlk_link *link, void (*done)(struct rlk_link *link));
/* The core's port recheck(), for the master of a group. */
void rlk_term_record_check(struct rlk_link *link);

#endif
