/* fuzz_settings.c - any bytes as a settings file.
 *
 * What is taken can be used, and is the same however the lines end. What is refused is told with
 * its line, in words that can be printed. */
#include <ctype.h>
#include <string.h>

#include "config/settings.h"
#include "fuzz.h"
#include "parse/file.h"

struct result {
	struct rlk_settings settings;
	struct redlock_options options;
	char wrong[512];
	bool right;
};

static void parse(struct result *result, const char *bytes, size_t size)
{
	*result = (struct result){0};
	result->options = rlk_option_defaults;
	result->settings.options = &result->options;
	result->right = rlk_settings_parse(&result->settings, bytes, size, result->wrong,
					   sizeof result->wrong);
}

/* There may be one "|", with nodes on both sides. */
static void check_nodes(const struct rlk_node_list *nodes)
{
	size_t i, bars = 0;

	for (i = 0; i < nodes->count; i++) {
		bool is_bar = strcmp(nodes->urls[i], "|") == 0;

		bars += is_bar;
		REQUIRE(is_bar ? i > 0 && i + 1 < nodes->count
			       : strstr(nodes->urls[i], "://") != NULL);
		REQUIRE(nodes->lines[i] > 0);
	}
	REQUIRE(bars <= 1 && nodes->count - bars <= REDLOCK_NODES_MAX);
}

static void check_right(const struct result *result)
{
	const struct redlock_options *options = &result->options;
	const char *const paths[] = {options->tls_ca_file, options->tls_cert_file,
				     options->tls_key_file, options->credentials_file};
	size_t i;

	for (i = 0; i < sizeof paths / sizeof *paths; i++) {
		REQUIRE(paths[i] == NULL || paths[i][0] == '/');
	}
	REQUIRE(options->key_format != NULL && options->key_format[0] != '\0');
	REQUIRE(options->ttl_ms > 0 && options->ttl_ms <= options->max_ttl_ms);
	check_nodes(&result->settings.nodes);
}

static void check_wrong(const char *wrong)
{
	REQUIRE(strncmp(wrong, "line ", 5) == 0 || strcmp(wrong, RLK_NOT_UTF8) == 0);
	for (; *wrong != '\0'; wrong++) {
		REQUIRE(isprint((unsigned char)*wrong));
	}
}

static bool is_same_text(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static void check_same(const struct result *a, const struct result *b)
{
	size_t i;

	REQUIRE(a->right == b->right && strcmp(a->wrong, b->wrong) == 0);
	REQUIRE(a->settings.nodes.count == b->settings.nodes.count);
	for (i = 0; i < a->settings.nodes.count; i++) {
		REQUIRE(strcmp(a->settings.nodes.urls[i], b->settings.nodes.urls[i]) == 0);
	}
	REQUIRE(a->options.ttl_ms == b->options.ttl_ms);
	REQUIRE(a->options.max_ttl_ms == b->options.max_ttl_ms);
	REQUIRE(is_same_text(a->options.key_format, b->options.key_format));
	REQUIRE(is_same_text(a->options.credentials_file, b->options.credentials_file));
}

/* As on Windows: with a byte-order mark, and another end for each line. */
static void check_saved_again(const struct result *result, const char *bytes, size_t size)
{
	char *again = malloc(2 * size + 3), *to = again;
	struct result other;
	size_t i;

	REQUIRE(again != NULL);
	memcpy(to, "\xef\xbb\xbf", 3);
	to += 3;
	for (i = 0; i < size; i++) {
		if (bytes[i] == '\n') {
			*to++ = '\r';
		}
		*to++ = bytes[i];
	}
	parse(&other, again, (size_t)(to - again));
	check_same(result, &other);
	rlk_settings_clear(&other.settings);
	free(again);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
	const char *text = (const char *)bytes;
	struct result result;

	parse(&result, text, size);
	if (result.right) {
		check_right(&result);
	} else {
		check_wrong(result.wrong);
	}
	/* Otherwise it may be saved in another way already. */
	if (size > 0 && isalpha(bytes[0]) && memchr(text, '\r', size) == NULL &&
	    memchr(text, '\0', size) == NULL) {
		check_saved_again(&result, text, size);
	}
	rlk_settings_clear(&result.settings);
	return 0;
}
