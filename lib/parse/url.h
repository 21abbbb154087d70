/* url.h - where a node is and how to log in, from its URL. */
#ifndef RLK_URL_H
#define RLK_URL_H

#include <stdbool.h>
#include <stddef.h>

#include "../util/address.h"

#define RLK_SHOWN_ADDRESS_MAX (RLK_HOST_MAX + 16)
#define RLK_MASTER_NAME_MAX 128
#define RLK_URL_HOSTS_MAX 4096
#define RLK_PATH_MAX 104 /* What every platform's sockaddr_un takes. */
#define RLK_SECRET_MAX 512

enum rlk_url_kind { RLK_URL_TCP, RLK_URL_TLS, RLK_URL_UNIX };

enum rlk_url_group { RLK_URL_SERVER, RLK_URL_SENTINEL, RLK_URL_CLUSTER };

struct rlk_url {
	enum rlk_url_kind kind;
	char host[RLK_HOST_MAX]; /* For a group, the link puts the current master here. */
	unsigned port;
	char path[RLK_PATH_MAX];
	unsigned db;
	char user[RLK_SECRET_MAX];
	char password[RLK_SECRET_MAX];
	char address[RLK_SHOWN_ADDRESS_MAX]; /* For people; no credentials. */
	enum rlk_url_group group;
	/* The rest is only for groups. */
	unsigned voters, voter; /* How many nodes the URL stands for, and which one this is. */
	char hosts[RLK_URL_HOSTS_MAX];	/* The witnesses: see rlk_url_next_host(). */
	char name[RLK_MASTER_NAME_MAX]; /* By which the Sentinels know the master. */
	char sentinel_user[RLK_SECRET_MAX];
	char sentinel_password[RLK_SECRET_MAX];
};

/* Returns NULL, or what is wrong: a text naming the part, without any of the input. */
const char *rlk_url_parse(struct rlk_url *url, const char *text);
/* Do they lead to one server, as far as the text tells? */
bool rlk_url_same(const struct rlk_url *a, const struct rlk_url *b);
/* Do they name one group, as far as the text tells? */
bool rlk_url_same_group(const struct rlk_url *a, const struct rlk_url *b);
/* Do they look like the Sentinels of one group, spread over several URLs? */
bool rlk_url_may_share_group(const struct rlk_url *a, const struct rlk_url *b);
/* Is this address among the hosts in the URL of a group? */
bool rlk_url_lists_host(const struct rlk_url *url, const char *host, unsigned port);
/* Makes the URL of a group that of its node number @voter, counted from 0. */
void rlk_url_set_voter(struct rlk_url *url, unsigned voter);
/* Reads the next witness from *@at, which starts at url->hosts. Returns false after the last. */
bool rlk_url_next_host(const char **at, char host[RLK_HOST_MAX], unsigned *port);
/* Writes "host:port", with an IPv6 address in brackets. */
void rlk_address_show(char out[RLK_SHOWN_ADDRESS_MAX], const char *host, unsigned port);
/* Is it a loopback address, or "localhost"? */
bool rlk_host_is_local(const char *host);
/* Is it a Unix socket, a loopback address, or "localhost"? */
bool rlk_url_is_local(const struct rlk_url *url);
/* Overwrite the secrets. */
void rlk_url_wipe(struct rlk_url *url);

#endif
