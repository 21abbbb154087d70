/* override.c - the options of a program beside those of the settings file.
 *
 * A program that sets an option to its default cannot be told from one that does not set it. */
#include "override.h"

#include <stdio.h>
#include <string.h>

#define MEMBER(which, member)                                                                      \
	{                                                                                          \
		RLK_SETTING_##which, #member, offsetof(struct redlock_options, member),            \
			sizeof((struct redlock_options *)NULL)->member                             \
	}

static const struct member {
	enum rlk_setting which;
	const char *name;
	size_t at, size;
} members[] = {
	MEMBER(KEY_FORMAT, key_format),
	MEMBER(TLS_CA, tls_ca_file),
	MEMBER(TLS_CERT, tls_cert_file),
	MEMBER(TLS_KEY, tls_key_file),
	MEMBER(CREDENTIALS_FILE, credentials_file),
	MEMBER(MAX_TTL, max_ttl_ms),
	MEMBER(TTL, ttl_ms),
	MEMBER(NODE_TIMEOUT, node_timeout_ms),
	MEMBER(NODE_MAY_CHANGE, node_may_change),
	MEMBER(UNSEEN_FAILOVERS, refuse_unseen_failovers),
	MEMBER(MISMATCH, mismatch),
};
#define MEMBERS (sizeof members / sizeof *members)

void rlk_settings_override(struct rlk_settings *settings, struct redlock_options *options)
{
	struct redlock_options defaults;
	char *to = (char *)options;
	size_t i;

	redlock_options_init(&defaults);
	if (options->key_format != NULL && strcmp(options->key_format, defaults.key_format) == 0) {
		options->key_format = defaults.key_format;
	}
	for (i = 0; i < MEMBERS; i++) {
		const struct member *member = &members[i];
		if (memcmp(to + member->at, (char *)&defaults + member->at, member->size) == 0) {
			memcpy(to + member->at, (char *)settings->options + member->at,
			       member->size);
		} else {
			settings->lines[member->which] = 0;
		}
	}
}

bool rlk_settings_explain(const struct rlk_settings *settings, const char *refusal, char *text,
			  size_t size)
{
	size_t i, length;

	for (i = 0; i < MEMBERS; i++) {
		length = strlen(members[i].name);
		if (settings->lines[members[i].which] > 0 &&
		    strncmp(refusal, members[i].name, length) == 0 && refusal[length] == ':') {
			snprintf(text, size, "line %u: %s%s", settings->lines[members[i].which],
				 rlk_setting_name(members[i].which), refusal + length);
			return true;
		}
	}
	return false;
}
