/* term_record.h - writes the term of a group's master at login, and reads it again at each poll. */
#ifndef RLK_REDIS_TERM_RECORD_H
#define RLK_REDIS_TERM_RECORD_H

struct rlk_link;

/* Call this before enrol.lua is sent. In a Cluster, it fails the login unless the server is the
 * confirmed master. */
void rlk_term_record_identify(struct rlk_link *link);
/* Call this after enrol.lua. On success, it stores the term in link->login and calls @done. */
void rlk_term_record_write(struct rlk_link *link, void (*done)(struct rlk_link *link));
/* Implements recheck() in core/ports.h for the master of a group. */
void rlk_term_record_check(struct rlk_link *link);

#endif
