/* address.h - the address of a server, and the limits that URLs and groups have in common. */
#ifndef RLK_ADDRESS_H
#define RLK_ADDRESS_H

#define RLK_HOST_MAX 256
/* The maximum number of Sentinels, or of a Cluster's masters and replicas. */
#define RLK_GROUP_MAX 64
/* A Cluster can supply this many nodes, each with its own slot. */
#define RLK_VOTERS_MAX 3

struct rlk_address {
	char host[RLK_HOST_MAX];
	unsigned port; /* 0 if there is no address. */
};

#endif
