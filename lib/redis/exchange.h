/* exchange.h - exchanges this client's record for those of other clients. */
#ifndef RLK_REDIS_EXCHANGE_H
#define RLK_REDIS_EXCHANGE_H

#include "records.h"

/* The core's port. */
bool rlk_exchange_send(struct rlk_link *link, const struct rlk_own_notice *notice);
/* Keeps the records in a script's reply, which begin at @reply, and compares them with ours. */
void rlk_exchange_on_records(struct rlk_link *link, uint64_t server_us, redisReply *const *reply);

#endif
