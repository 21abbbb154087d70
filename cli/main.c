/* main.c - the redlock command: reads the command line, then runs a verb or prints its help. */
#include "../lib/util/standard_streams.h"
#include "args/args.h"
#include "tool.h"

#include <stdio.h>
#include <string.h>

/* Returns the help of a verb or a topic, the overview for NULL, or NULL for an unknown name. */
static const char *help_text(const char *wanted)
{
	const char *name = wanted == NULL || strcmp(wanted, "help") == 0 ? "redlock" : wanted;
	for (const struct help_page *page = help_pages; page->name != NULL; page++) {
		if (strcmp(page->name, name) == 0) {
			return page->text;
		}
	}
	return NULL;
}

static int print(const char *text)
{
	fputs(text, stdout);
	return out_flush() ? CODE_OK : CODE_OUTPUT;
}

static int verb_help(struct args *args)
{
	const char *name = args->operand_count > 0 ? args->operands[0] : NULL;
	const char *text = help_text(name);
	if (text == NULL) {
		return out_usage("help", "unknown subcommand or topic: expected " VERB_NAMES
					 ", or the topic options or exit-statuses");
	}
	return print(text);
}

static const struct verb verbs[] = {
	{.name = "run",
	 .run = verb_run,
	 .options = OPTIONS_EVERYWHERE | OPTIONS_TRUST | OPTIONS_TTL | OPTIONS_WAIT | OPTIONS_RUN,
	 .operands_min = 1,
	 .operands_max = -1,
	 .operands = "NAME [COMMAND [ARG...]]"},
	{.name = "lock",
	 .run = verb_lock,
	 .options = OPTIONS_EVERYWHERE | OPTIONS_TRUST | OPTIONS_TTL | OPTIONS_WAIT,
	 .operands_min = 1,
	 .operands_max = 1,
	 .operands = "NAME"},
	{.name = "extend",
	 .run = verb_extend,
	 .options = OPTIONS_EVERYWHERE | OPTIONS_TTL,
	 .operands_min = 2,
	 .operands_max = 2,
	 .operands = "NAME TOKEN"},
	{.name = "unlock",
	 .run = verb_unlock,
	 .options = OPTIONS_EVERYWHERE,
	 .operands_min = 2,
	 .operands_max = 2,
	 .operands = "NAME TOKEN"},
	{.name = "status",
	 .run = verb_status,
	 .options = OPTIONS_EVERYWHERE | OPTIONS_TRUST | OPTIONS_STATUS,
	 .operands_max = -1,
	 .operands = "[NAME...]"},
	{.name = "list",
	 .run = verb_list,
	 .options = OPTIONS_EVERYWHERE | OPTIONS_TRUST,
	 .operands_max = 1,
	 .operands = "[PATTERN]"},
	{.name = "revoke",
	 .run = verb_revoke,
	 .options = OPTIONS_EVERYWHERE | OPTIONS_TRUST,
	 .operands_min = 1,
	 .operands_max = 1,
	 .operands = "NAME"},
	{.name = "admit",
	 .run = verb_admit,
	 .options = OPTIONS_EVERYWHERE,
	 .operands = "only options"},
	{.name = "cluster",
	 .run = verb_cluster,
	 .options = OPTIONS_OUTPUT | OPTIONS_CLUSTER,
	 .operands_min = 1,
	 .operands_max = 1,
	 .options_later = true,
	 .operands = "start, stop or status"},
	{.name = "help",
	 .run = verb_help,
	 .options = OPTIONS_OUTPUT,
	 .operands_max = 1,
	 .operands = "[SUBCOMMAND|TOPIC]"},
};

static const struct verb *verb_find(const char *name)
{
	for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++) {
		if (strcmp(verbs[i].name, name) == 0) {
			return &verbs[i];
		}
	}
	return NULL;
}

int main(int argc, char **argv)
{
	struct args args;
	rlk_reserve_standard_streams();
	int code = args_read(&args, argc, argv, verb_find);
	if (code == 0 && args.version) {
		code = print("redlock " REDLOCK_VERSION "\n");
	} else if (code == 0 && args.help) {
		code = print(help_text(args.verb != NULL ? args.verb->name : NULL));
	} else if (code == 0) {
		code = args.verb->run(&args);
	}
	args_clear(&args);
	return code;
}
