/* server_error.c - a server's error, made fit for users: without secrets, and with the name of the missing
 * right in front. The errors of a Redis Cluster name the shard and the key format to use. */
#include <stdio.h>
#include <string.h>

#include "link.h"
#include "quote.h"

#define DIGITS "0123456789"
#define HOST_LETTERS DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_.:"
#define FORMAT_SHOWN_MAX 64

static struct rlk_secret secret(const char *password)
{
	return (struct rlk_secret){password, password == NULL ? 0 : strlen(password)};
}

void rlk_tell(const struct rlk_link *link, char *out, size_t size, const char *text, size_t len)
{
	rlk_quote(out, size, text, len,
		  (struct rlk_secret[RLK_SECRETS_MAX]){
			  secret(link->url.password),
			  secret(link->credentials.password),
			  secret(link->listener.credentials.password),
		  });
}

/* ---- Redis Cluster --------------------------------------------------------------------------- */

/* Only the first pair of braces in a key counts, so it must come before the name. */
bool rlk_tell_has_tag(const struct rlk_link *link)
{
	const char *at = link->all->others.key_format, *open = NULL;

	for (; *at != '\0' && strncmp(at, "%s", 2) != 0; at += *at == '%' ? 2 : 1) {
		if (*at == '}' && open != NULL) {
			return at > open + 1;
		}
		open = open == NULL && *at == '{' ? at : open;
	}
	return false;
}

/* Read "MOVED <slot> <host>:<port>" in a text from rlk_quote(). Servers write IPv6 addresses
 * without brackets, and no host if it is the one that the client has connected to. */
static void read_moved(const struct rlk_link *link, char out[RLK_NODE_ERROR_MAX], const char *text)
{
	const char *host, *port;
	size_t len;
	bool is_ipv6;

	out[0] = '\0';
	/* A text that fills its buffer may have lost the end of the port. */
	if (strncmp(text, "MOVED ", 6) != 0 || strlen(text) + 1 >= RLK_NODE_ERROR_MAX) {
		return;
	}
	host = text + 6 + strspn(text + 6, DIGITS);
	port = strrchr(host, ':');
	if (*host++ != ' ' || port == NULL || host[strspn(host, HOST_LETTERS)] != '\0' ||
	    port[1] == '\0' || port[1 + strspn(port + 1, DIGITS)] != '\0') {
		return;
	}
	len = (size_t)(port - host);
	if (len == 0) {
		host = link->url.host;
		len = strlen(host);
	}
	is_ipv6 = memchr(host, ':', len) != NULL;
	if (len == 0 || snprintf(out, RLK_NODE_ERROR_MAX, "%s%.*s%s%s", is_ipv6 ? "[" : "",
				 (int)len, host, is_ipv6 ? "]" : "", port) >= RLK_NODE_ERROR_MAX) {
		out[0] = '\0';
	}
}

void rlk_tell_shard(const struct rlk_link *link, char out[RLK_NODE_ERROR_MAX],
		    const redisReply *error)
{
	char text[RLK_NODE_ERROR_MAX];

	rlk_tell(link, text, sizeof text, error->str, (size_t)error->len);
	read_moved(link, out, text);
}

/* Returns the name of an error that a hash tag and the right shard prevent, or NULL. */
static const char *slot_error(const char *text)
{
	if (strncmp(text, "MOVED ", 6) == 0) {
		return "MOVED";
	}
	if (strstr(text, "non local key") != NULL) {
		return "non-local key";
	}
	return strstr(text, "hash to the same slot") != NULL ? "CROSSSLOT" : NULL;
}

/* Replace such an error in @text, which is from rlk_quote(), with the key format and the shard to
 * use. The server's words stay if the shard is unknown, or if its address would be cut off. */
static void name_shard(const struct rlk_link *link, char *text, size_t size)
{
	static const struct rlk_secret none[RLK_SECRETS_MAX];
	const char *error = slot_error(text), *ours = link->all->others.key_format;
	char shard[RLK_NODE_ERROR_MAX], format[FORMAT_SHOWN_MAX + 1];
	char words[2 * RLK_NODE_ERROR_MAX];
	int len = 0;

	if (error == NULL) {
		return;
	}
	read_moved(link, shard, text);
	if (link->login.tag_shard[0] != '\0') {
		len = snprintf(words, sizeof words,
			       "%s: a cluster needs a hash tag, and the key format '%s%%s' belongs "
			       "to the shard %s",
			       error, RLK_HASH_TAG, link->login.tag_shard);
	} else if (shard[0] != '\0' && rlk_tell_has_tag(link) && strlen(ours) < sizeof format) {
		rlk_quote(format, sizeof format, ours, strlen(ours), none);
		len = snprintf(words, sizeof words,
			       "%s: in this cluster, the key format '%s' belongs to the shard %s",
			       error, format, shard);
	}
	if (len > 0 && (size_t)len < size) {
		memcpy(text, words, (size_t)len + 1);
	}
}

/* ---- Errors ---------------------------------------------------------------------------------- */

/* Returns how much it has written. */
static size_t tell_right(struct rlk_link *link, char *out, size_t size, const char *text,
			 enum rlk_script_id script)
{
	char right[RLK_RIGHTS_MAX];

	rlk_rights_missing(right, text == NULL ? "" : text, script);
	rlk_rights_note(link->lacks, right);
	return right[0] == '\0' ? 0 : (size_t)snprintf(out, size, "lacks the right %s: ", right);
}

void rlk_tell_refusal(struct rlk_link *link, char *out, size_t size, const redisReply *error,
		      enum rlk_script_id script)
{
	size_t n = tell_right(link, out, size, error->str, script);

	n = n < size ? n : size - 1;
	rlk_tell(link, out + n, size - n, error->str, (size_t)error->len);
	name_shard(link, out + n, size - n);
}

void rlk_tell_error(struct rlk_link *link, char *out, size_t size, const char *text, size_t len,
		    const struct rlk_command *command)
{
	size_t n = tell_right(link, out, size, text, rlk_wire_script(command));

	rlk_quote(out + n, size - n, text, len,
		  (struct rlk_secret[RLK_SECRETS_MAX]){
			  {command->token, command->token_len},
			  secret(link->url.password),
			  secret(link->listener.credentials.password),
		  });
	name_shard(link, out + n, size - n);
}

void rlk_tell_nobody(struct rlk_link *link, const redisReply *error, enum rlk_script_id script)
{
	char nowhere[RLK_NODE_ERROR_MAX];

	(void)tell_right(link, nowhere, sizeof nowhere, error->str, script);
}
