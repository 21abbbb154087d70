/* args.c - reads the command line.
 *
 * Written out instead of getopt_long(): options end at the first operand (the rest is the command
 * line of COMMAND), names are never abbreviated, and every complaint names the option and says what
 * it expects. */
#include "args.h"

#include "../../lib/messages/escape.h"
#include "../../lib/parse/group_url.h"
#include "../tool.h"

#include <string.h>

/* A place in the command line. */
struct reader {
	struct args *args;
	const struct verb *(*find_verb)(const char *name);
	char **argv;
	int argc;
	int at;
	bool dashes;		    /* "--" has ended the options. */
	const char *after_password; /* The argument after a URL that ends in a password. */
};

static const char *verb_name(const struct args *args)
{
	return args->verb != NULL ? args->verb->name : NULL;
}

static bool looks_like_option(const char *word)
{
	return word[0] == '-' && word[1] != '\0';
}

static int wrong_place(const struct reader *reader, const char *shown)
{
	const char *verb = verb_name(reader->args);
	if (verb == NULL) {
		return out_usage(NULL, "%s: must follow a subcommand, as in 'redlock run %s'",
				 shown, shown);
	}
	return out_usage(verb, "%s: not an option of '%s'", shown, verb);
}

/* The shell splits an unquoted URL at a space. Returns the complaint about the @rest, or NULL. */
static const char *check_after_nodes(struct reader *reader, char *const *rest)
{
	struct args *args = reader->args;
	const struct rlk_node_list *nodes = &args->nodes;
	const char *url = nodes->urls[nodes->count - 1];
	if (!rlk_node_list_ends_in_group(nodes)) {
		return NULL;
	}
	if (strncmp(rest[0], "--node", 6) != 0 &&
	    (nodes->unfinished || rlk_group_url_continues_in(url, rest[0]))) {
		return nodes->unfinished ? RLK_GROUP_URL_TORN
					 : RLK_GROUP_URL_TORN
			       ". If the next argument is the NAME, put '--' before it";
	}
	/* Only a login can tell a NAME from the rest of a password. */
	if (rlk_password_parameter(url) == NULL) {
		return NULL;
	}
	reader->after_password = rest[0];
	if (!looks_like_option(rest[0])) {
		struct entries entries = entries_of(nodes);
		args->manner.hidden = rest;
		args->manner.hidden_node = entries.first_node[entries_find(&entries, url)];
	}
	return NULL;
}

static int refuse_unshown(const struct reader *reader, const char *why)
{
	return out_usage(verb_name(reader->args),
			 "%s; the argument is not shown, because it may be the rest of "
			 "sentinel_password (write a space in a URL as %%20)",
			 why);
}

/* Reports a wrong value, and points to the help that describes the option. */
static int refuse_value(const struct args *args, const struct option *option, const char *shown,
			const char *why)
{
	if ((option->groups & (OPTIONS_EVERYWHERE | OPTIONS_TRUST)) != 0) {
		return out_usage_see("options", verb_name(args), "%s: %s", shown, why);
	}
	return out_usage(verb_name(args), "%s: %s", shown, why);
}

/* @shown: as it was written. @value: what followed "=" or the letter, or NULL. */
static int take_option(struct reader *reader, const struct option *option, const char *shown,
		       char *value)
{
	struct args *args = reader->args;
	unsigned groups = args->verb != NULL ? args->verb->options : OPTIONS_EVERYWHERE;
	if ((groups & option->groups) == 0) {
		return wrong_place(reader, shown);
	}
	if (option->takes_value && value == NULL) {
		if (reader->at == reader->argc) {
			return refuse_value(args, option, shown, "needs a value");
		}
		value = reader->argv[reader->at++];
	}
	size_t nodes_before = args->nodes.count;
	const char *wrong = option_set(option, args, value);
	if (wrong == NULL && args->nodes.count > nodes_before && reader->at < reader->argc) {
		wrong = check_after_nodes(reader, reader->argv + reader->at);
	}
	return wrong != NULL ? refuse_value(args, option, shown, wrong) : 0;
}

/* Complaints quote an option only up to its value, which may be a secret. A URL may also follow
 * without the "=", as in "--node redis://..." within one pair of quotes. */
static int name_length(const char *word)
{
	return (int)strcspn(word, "=:");
}

static int take_long(struct reader *reader, char *word)
{
	size_t length = strcspn(word + 2, "=");
	char *value = word[2 + length] == '=' ? word + 3 + length : NULL;
	struct option option;
	if (!option_by_name(&option, word + 2, length)) {
		if (word == reader->after_password) {
			return refuse_unshown(reader, "unknown option after --node");
		}
		return out_usage(verb_name(reader->args), "%.*s: unknown option", name_length(word),
				 word);
	}
	char shown[40];
	snprintf(shown, sizeof shown, "--%s", option.name);
	if (value != NULL && !option.takes_value) {
		return refuse_value(reader->args, &option, shown, "takes no value");
	}
	return take_option(reader, &option, shown, value);
}

/* Letters may stand together: -vn, -w5. */
static int take_letters(struct reader *reader, char *word)
{
	int code = 0;
	for (char *letter = word + 1; *letter != '\0' && code == 0; letter++) {
		struct option option;
		if (!option_by_letter(&option, *letter)) {
			if (word == reader->after_password) {
				return refuse_unshown(reader, "unknown option after --node");
			}
			return out_usage(verb_name(reader->args), "-%c: unknown option", *letter);
		}
		const char shown[] = {'-', *letter, '\0'};
		bool with_value = option.takes_value && letter[1] != '\0';
		code = take_option(reader, &option, shown, with_value ? letter + 1 : NULL);
		if (option.takes_value) {
			break;
		}
	}
	return code;
}

/* Options up to the next operand or the end. */
static int take_options(struct reader *reader)
{
	int code = 0;
	while (code == 0 && !reader->dashes && reader->at < reader->argc &&
	       looks_like_option(reader->argv[reader->at])) {
		char *word = reader->argv[reader->at++];
		if (strcmp(word, "--") == 0) {
			reader->dashes = true;
		} else if (word[1] == '-') {
			code = take_long(reader, word);
		} else {
			code = take_letters(reader, word);
		}
	}
	return code;
}

static int take_verb(struct reader *reader)
{
	struct args *args = reader->args;
	if (args->help || args->version) {
		return 0;
	}
	if (reader->at == reader->argc) {
		return out_usage(NULL, "missing subcommand: expected " VERB_NAMES);
	}
	const char *name = reader->argv[reader->at++];
	args->verb = reader->find_verb(name);
	if (args->verb == NULL) {
		char shown[64], hidden[RLK_PATH_SHOWN_MAX];
		out_escape_string(shown, sizeof shown,
				  rlk_path_is_url(name) ? rlk_path_shown(hidden, name) : name);
		/* flock(1) and others have the name first, and no verb. */
		return out_usage(
			NULL,
			reader->at < reader->argc
				? "'%s': unknown subcommand, expected " VERB_NAMES
				  "; to run a command under a lock: redlock run NAME COMMAND"
				: "'%s': unknown subcommand, expected " VERB_NAMES,
			shown);
	}
	return take_options(reader);
}

/* An option behind the NAME is a mistake, not an operand: say so. */
static int check_stray(const struct reader *reader, const char *word)
{
	if (reader->dashes || !looks_like_option(word)) {
		return 0;
	}
	if (reader->args->manner.hidden != NULL) {
		return refuse_unshown(reader, "options must come before NAME");
	}
	const char *verb = verb_name(reader->args);
	bool command = strcmp(verb, "run") == 0;
	return out_usage(verb, "%.*s: options must come before NAME%s", name_length(word), word,
			 command ? "; a COMMAND that starts with '-' needs '--'" : "");
}

/* "NAME -- COMMAND": the dashes are not part of the command. */
static void drop_dashes(struct args *args)
{
	args->operands[1] = args->operands[0];
	args->operands++;
	args->operand_count--;
}

/* "cluster ACTION [OPTIONS]": one operand, with options on both sides of it. */
static int take_action(struct reader *reader)
{
	struct args *args = reader->args;
	args->operand_count = reader->at < reader->argc ? 1 : 0;
	reader->at += args->operand_count;
	int code = take_options(reader);
	if (code == 0 && reader->at < reader->argc) {
		code = out_usage(args->verb->name, "too many arguments: expected %s",
				 args->verb->operands);
	}
	return code;
}

static int take_words(struct reader *reader)
{
	struct args *args = reader->args;
	args->operand_count = reader->argc - reader->at;
	args->run.dashes_first = reader->dashes;
	bool dashed = args->operand_count > 1 && strcmp(args->operands[1], "--") == 0;
	if (dashed) {
		drop_dashes(args);
		args->run.empty_command = args->operand_count == 1;
	} else if (args->operand_count > 1) {
		return check_stray(reader, args->operands[1]);
	}
	return 0;
}

static int take_operands(struct reader *reader)
{
	struct args *args = reader->args;
	const struct verb *verb = args->verb;
	args->operands = reader->argv + reader->at;
	int code = verb->options_later ? take_action(reader) : take_words(reader);
	if (code != 0 || args->help || args->version) {
		return code;
	}
	if (args->operand_count < verb->operands_min) {
		return out_usage(verb->name, "missing argument: expected %s", verb->operands);
	}
	if (verb->operands_max >= 0 && args->operand_count > verb->operands_max) {
		return out_usage(verb->name, "too many arguments: expected %s", verb->operands);
	}
	return 0;
}

static int check_together(const struct args *args)
{
	const char *verb = args->verb->name;
	if (args->wait.never && args->wait.limit_set) {
		return out_usage(verb, "-n and -w cannot be combined, because -n does not wait");
	}
	if (args->nodes.count > 0 && args->nodes_file != NULL) {
		return out_usage(verb,
				 "--node and --nodes-file cannot be combined, because clients with "
				 "different lists of nodes can hold the same lock");
	}
	if ((args->client.tls_cert_file != NULL) != (args->client.tls_key_file != NULL)) {
		return out_usage(verb, "--tls-cert and --tls-key must be given together");
	}
	if (args->manner.quiet && args->manner.verbose > 0) {
		return out_usage(verb, "-q and -v cannot be combined");
	}
	if (args->client.ttl_ms > args->client.max_ttl_ms) {
		return out_usage(verb,
				 "--ttl: %u ms is longer than --max-ttl, %u ms (which has to be "
				 "the same for all clients of these nodes)%s",
				 args->client.ttl_ms, args->client.max_ttl_ms,
				 strcmp(verb, "run") == 0
					 ? ". A long job needs no long TTL, because the lease is "
					   "renewed while it runs"
					 : "");
	}
	if ((args->verb->options & OPTIONS_NODES) != 0 && args->operand_count > 0 &&
	    args->operands[0][0] == '\0') {
		return out_usage(verb, "NAME: must not be empty (was a variable not set?)");
	}
	return 0;
}

int args_read(struct args *args, int argc, char **argv,
	      const struct verb *(*find_verb)(const char *name))
{
	struct reader reader = {
		.args = args, .find_verb = find_verb, .argv = argv, .argc = argc, .at = 1};
	*args = (struct args){.run.held_code = CODE_HELD};
	redlock_options_init(&args->client);
	rlk_options_fill(&args->client, &rlk_option_defaults);
	int code = take_options(&reader);
	if (code == 0) {
		code = take_verb(&reader);
	}
	if (code == 0 && !args->help && !args->version) {
		code = take_operands(&reader);
	}
	if (code == 0 && !args->help && !args->version) {
		settings_fill(args);
		if (!args->given[RLK_OPTION_ttl_ms]) {
			rlk_option_limit_ttl(&args->client);
		}
		code = check_together(args);
	}
	out_setup(&args->manner);
	return code;
}

int args_find_nodes(struct args *args)
{
	const char *verb = args->verb->name;
	const struct redlock_error *said = &args->settings_error;
	if (args->nodes.count == 0 && args->nodes_file != NULL) {
		const char *wrong = rlk_node_list_read(&args->nodes, args->nodes_file);
		char shown[RLK_PATH_SHOWN_MAX];
		return wrong == NULL ? 0
				     : out_usage(verb, "--nodes-file: %s: %s",
						 rlk_path_shown(shown, args->nodes_file), wrong);
	}
	if (args->nodes.count > 0) {
		const char *wrong = rlk_node_list_end(&args->nodes);
		return wrong == NULL ? 0 : out_usage(verb, "--node: %s", wrong);
	}
	if (said->option == NULL || strcmp(said->option, "urls") != 0 || said->node != 0) {
		return out_usage(verb, "%s", said->text);
	}
	return out_usage(verb, "no nodes: give --node URL (once for each) or --nodes-file FILE, %s",
			 said->text + said->reason_at);
}

uint64_t args_wait_ms(const struct args *args)
{
	if (args->wait.never) {
		return 0;
	}
	return args->wait.limit_set ? args->wait.limit_ms : REDLOCK_WAIT_FOREVER;
}

void args_clear(struct args *args)
{
	rlk_node_list_clear(&args->nodes);
	settings_clear(args);
}
