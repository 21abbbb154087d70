/* url_parts.c - parses what all forms of URL have in common: credentials, hosts and numbers. */
#include "url_parts.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PORT_DEFAULT 6379
#define SENTINEL_PORT_DEFAULT 26379

bool rlk_url_decode(struct rlk_url_part in, char *out, size_t size)
{
	size_t i, n = 0;
	char c;

	for (i = 0; i < in.len; i++) {
		c = in.from[i];
		if (c == '%') {
			if (i + 2 >= in.len || !isxdigit((unsigned char)in.from[i + 1]) ||
			    !isxdigit((unsigned char)in.from[i + 2])) {
				return false;
			}
			c = (char)strtoul((char[]){in.from[i + 1], in.from[i + 2], '\0'}, NULL, 16);
			i += 2;
		}
		if (c == '\0' || n + 1 >= size) {
			return false;
		}
		out[n++] = c;
	}
	out[n] = '\0';
	return true;
}

bool rlk_url_is_shown_safely(const char *text)
{
	for (; *text != '\0'; text++) {
		if (iscntrl((unsigned char)*text)) {
			return false;
		}
	}
	return true;
}

bool rlk_url_number(struct rlk_url_part in, unsigned max, unsigned *value)
{
	size_t i;

	*value = 0;
	for (i = 0; i < in.len; i++) {
		if (in.from[i] < '0' || in.from[i] > '9') {
			return false;
		}
		*value = *value * 10 + (unsigned)(in.from[i] - '0');
		if (*value > max) {
			return false;
		}
	}
	return in.len > 0;
}

static const char *parse_userinfo(struct rlk_url *url, struct rlk_url_part in)
{
	const char *colon = memchr(in.from, ':', in.len);
	struct rlk_url_part user = in, password = {"", 0};

	if (colon != NULL) {
		user.len = (size_t)(colon - in.from);
		password.from = colon + 1;
		password.len = in.len - user.len - 1;
	}
	if (!rlk_url_decode(user, url->user, sizeof url->user)) {
		return "user: too long, or a bad %-escape (write % as %25)";
	}
	if (!rlk_url_decode(password, url->password, sizeof url->password)) {
		return "password: too long, or a bad %-escape (write % as %25)";
	}
	if (url->password[0] == '\0' && (url->user[0] != '\0' || in.len > 0)) {
		return "password: missing (user:password@host, or :password@host)";
	}
	return NULL;
}

/* Detects mistakes such as redis://user%3Apassword%40host or redis://host,password=secret. No host
 * has such a name, and the password would appear in messages and be sent to the name servers. */
static bool may_have_password(const char *host)
{
	/* Only an IPv6 address has colons, and only its scope may follow it. */
	char after_address = host[strspn(host, "0123456789abcdefABCDEF:.")];

	return strpbrk(host, "@=") != NULL ||
	       (strchr(host, ':') != NULL && after_address != '\0' && after_address != '%');
}

static const char *parse_host(struct rlk_url *url, struct rlk_url_part *in)
{
	struct rlk_url_part host = *in;
	const char *end;

	if (in->len > 0 && in->from[0] == '[') {
		end = memchr(in->from, ']', in->len);
		if (end == NULL) {
			return "host: '[' without ']'";
		}
		host.from++;
		host.len = (size_t)(end - host.from);
		end++;
	} else {
		end = memchr(in->from, ':', in->len);
		if (end == NULL) {
			end = in->from + in->len;
		}
		host.len = (size_t)(end - in->from);
	}
	in->len -= (size_t)(end - in->from);
	in->from = end;
	if (host.len == 0) {
		return "host: missing";
	}
	if (!rlk_url_decode(host, url->host, sizeof url->host)) {
		return "host: too long, or a bad %-escape";
	}
	if (may_have_password(url->host)) {
		return "host: contains '@', ':' or '='; write a password as :PASSWORD@HOST";
	}
	for (const char *at = url->host; *at != '\0'; at++) {
		if ((unsigned char)*at >= 0x80) {
			return "host: not ASCII: write an international name in its xn-- form";
		}
	}
	return rlk_url_is_shown_safely(url->host) && strchr(url->host, ' ') == NULL
		       ? NULL
		       : "host: contains a space or a control character";
}

const char *rlk_url_parse_authority(struct rlk_url *url, struct rlk_url_part in)
{
	const char *error = parse_host(url, &in);

	if (error != NULL) {
		return error;
	}
	url->port = url->group == RLK_URL_SENTINEL ? SENTINEL_PORT_DEFAULT : PORT_DEFAULT;
	if (in.len == 0) {
		return NULL;
	}
	if (in.from[0] != ':') {
		return "host: text after ']'";
	}
	in.from++;
	in.len--;
	if (!rlk_url_number(in, 65535, &url->port) || url->port == 0) {
		return "port: expected a number from 1 to 65535 (an IPv6 address goes in brackets)";
	}
	return NULL;
}

const char *rlk_url_take_userinfo(struct rlk_url *url, const char **text)
{
	size_t len = strcspn(*text, "/?#");
	struct rlk_url_part in = {*text, len};
	const char *error;

	while (in.len > 0 && in.from[in.len - 1] != '@') {
		in.len--;
	}
	if (in.len == 0) {
		return NULL;
	}
	*text += in.len;
	in.len--; /* Exclude the '@'. */
	error = parse_userinfo(url, in);
	return error != NULL || in.len > 0 ? error : "user: missing before '@'";
}

void rlk_address_show(char out[RLK_SHOWN_ADDRESS_MAX], const char *host, unsigned port)
{
	snprintf(out, RLK_SHOWN_ADDRESS_MAX, strchr(host, ':') == NULL ? "%s:%u" : "[%s]:%u", host,
		 port);
}
