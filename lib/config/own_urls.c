/* own_urls.c - what the settings of this machine mean for a client with its own URLs.
 *
 * Such a client does not use the settings file, but it must not miss two things that the file may
 * say about its servers:
 *
 * - The key format, which no client takes from the environment either. With the default format, the
 *   client would not exclude those that use the intended one. It is refused instead of adopting
 * that format, because older instances of the same program would then lock different keys.
 * - That the servers deserve less trust than usual. The client adopts that, since it changes no
 * key. */
#include "own_urls.h"

#include <string.h>
#include <strings.h>

#include "../messages/escape.h"
#include "../messages/status.h"
#include "../parse/url.h"
#include "environment.h"
#include "settings.h"

/* ---- Comparing servers ----------------------------------------------------------------------- */

/* A wrong match costs one option, whereas a missed one gives a lock two holders. So all loopback
 * addresses match, and a short name such as "lock1" matches "lock1.example.com". */
static bool is_same_host(const char *a, const char *b)
{
	const char *shorter = strlen(a) < strlen(b) ? a : b, *longer = shorter == a ? b : a;
	size_t length = strlen(shorter);

	return (rlk_host_is_local(a) && rlk_host_is_local(b)) ||
	       (strncasecmp(shorter, longer, length) == 0 &&
		(longer[length] == '\0' || longer[length] == '.'));
}

static bool has_address(const struct rlk_url *url, const char *host, unsigned port)
{
	const char *at = url->hosts;
	struct rlk_address each;

	while (rlk_url_next_host(&at, each.host, &each.port)) {
		if (each.port == port && is_same_host(each.host, host)) {
			return true;
		}
	}
	return url->group == RLK_URL_SERVER && url->port == port && is_same_host(url->host, host);
}

/* Only a Sentinel URL has a name, so it matches no other kind. */
static bool is_same_database(const struct rlk_url *a, const struct rlk_url *b)
{
	const char *at = a->hosts;
	struct rlk_address each;

	if (a->db != b->db || strcmp(a->name, b->name) != 0) {
		return false;
	}
	if (a->kind == RLK_URL_UNIX || b->kind == RLK_URL_UNIX) {
		return rlk_url_same(a, b);
	}
	while (rlk_url_next_host(&at, each.host, &each.port)) {
		if (has_address(b, each.host, each.port)) {
			return true;
		}
	}
	return a->group == RLK_URL_SERVER && has_address(b, a->host, a->port);
}

static bool lists_any(const struct rlk_node_list *list, const struct rlk_url *urls, unsigned count)
{
	struct rlk_url listed;
	bool found = false;

	for (size_t i = 0; !found && i < list->count; i++) {
		bool is_url = rlk_url_parse(&listed, list->urls[i]) == NULL;

		for (unsigned j = 0; is_url && !found && j < count; j++) {
			found = is_same_database(&listed, &urls[j]);
		}
	}
	rlk_url_wipe(&listed);
	return found;
}

/* ---- The checks ------------------------------------------------------------------------------ */

/* A file without nodes is meant for those in REDLOCK_NODES. If this process lacks that variable, as
 * a cron job does, they could be any servers. */
static bool applies(const struct rlk_machine *machine, const struct rlk_url *urls, unsigned count)
{
	if (machine->settings.nodes.count == 0 && machine->variable.count == 0) {
		return machine->is_valid;
	}
	return lists_any(&machine->settings.nodes, urls, count) ||
	       lists_any(&machine->variable, urls, count);
}

int rlk_key_format_check(const struct rlk_url *urls, unsigned count, struct redlock_error *error)
{
	const char *usual = rlk_option_defaults.key_format;
	struct redlock_options options = rlk_option_defaults;
	struct rlk_machine machine = {.settings.options = &options};
	char shown[RLK_PATH_SHOWN_MAX];
	int status = rlk_machine_read(&machine, error);

	if (status == 0 && strcmp(options.key_format, usual) != 0 &&
	    applies(&machine, urls, count)) {
		status = rlk_error_about(
			error, "key_format",
			"not set, so this client would lock other keys than "
			"those that use the settings file (%s: line %u: key-format): set "
			"the same format, or give no URLs to use that file",
			rlk_path_shown(shown, machine.file),
			machine.settings.lines[RLK_OPTION_key_format]);
	} else if (status == 0 && rlk_key_format_is_disputed(usual)) {
		status = rlk_key_format_refuse_variable(error);
	}
	rlk_machine_clear(&machine);
	return status;
}

int rlk_adopt_distrust(struct redlock_options *options, const struct redlock_options *given,
		       const struct rlk_url *urls, unsigned count, struct redlock_error *error)
{
	bool may_change_is_open = given->node_may_change == REDLOCK_FLAG_NOT_SET;
	bool refusal_is_open = given->refuse_unseen_failovers == REDLOCK_FLAG_NOT_SET &&
			       !options->accept_unseen_failovers;
	struct redlock_options filed = rlk_option_defaults;
	struct rlk_machine machine = {.settings.options = &filed};
	int status = may_change_is_open || refusal_is_open ? rlk_machine_read(&machine, error) : 0;

	if (status == 0 && applies(&machine, urls, count)) {
		options->node_may_change |= may_change_is_open && filed.node_may_change;
		options->refuse_unseen_failovers |=
			refusal_is_open && filed.refuse_unseen_failovers;
	}
	rlk_machine_clear(&machine);
	return status;
}
