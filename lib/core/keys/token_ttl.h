/* token_ttl.h - encode the TTL in an owner token, for a process that adopts the lease.
 *
 * Only the token is passed from `redlock lock` to `redlock extend`, and the key on the nodes shows
 * only the time that is left. So a lock with the option ttl_in_token stores the TTL in ms, to three
 * significant digits, in the last eight letters of its token (g is 0, v is 15):
 *
 *   4  "ttls"
 *   1  how many zeros follow the number
 *   3  the number, below 1000, with four bits in each letter
 *
 * "ttlsihpg" is 400 (hpg) with 2 zeros (i): 40,000 ms. To other clients it is as good as random. */
#ifndef RLK_TOKEN_TTL_H
#define RLK_TOKEN_TTL_H

#include <stddef.h>
#include <stdint.h>

/* Encode @ttl_ms in @token, which must have RLK_TOKEN_LEN letters. */
void rlk_token_ttl_write(char *token, uint32_t ttl_ms);
/* Returns the TTL in ms, or 0 if the token does not contain one. */
uint32_t rlk_token_ttl_read(const char *token, size_t len);

#endif
