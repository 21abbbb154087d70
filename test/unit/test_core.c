/* test_cluster.c - what all nodes and locks of a client share: the names of resources, the trace.
 */
#include "core/core.h"

#include <stdio.h>
#include <string.h>

#include "suite.h"

#define NAMES 5000

static struct rlk_core core;
static struct rlk_name *names[NAMES];
static long blocks;
static bool out_of_memory;
static char heard[512];

static void *alloc(void *world, size_t size)
{
	(void)world;
	blocks += !out_of_memory;
	return out_of_memory ? NULL : calloc(1, size);
}

static void release(void *world, void *block)
{
	(void)world;
	blocks--;
	free(block);
}

static void hear(void *world, const char *line)
{
	(void)world;
	(void)snprintf(heard, sizeof heard, "%s", line);
}

static const struct rlk_ports quiet = {.alloc = alloc, .free = release};
static const struct rlk_ports traced = {.alloc = alloc, .free = release, .trace = hear};

static void start(const struct rlk_ports *ports)
{
	rlk_core_init(&core, ports, NULL, &(struct rlk_config){0}, NULL, 0, 1);
}

/* By a record of its own, as each new lock brings one. */
static struct rlk_name *intern(unsigned number)
{
	struct rlk_name *name = calloc(1, sizeof *name + 16);

	ck_assert_ptr_nonnull(name);
	blocks++;
	name->refs = 1;
	name->len = (size_t)snprintf(name->bytes, 16, "job %u", number);
	return rlk_name_intern(&core, name);
}

static void intern_all(unsigned without_memory)
{
	start(&quiet);
	for (unsigned i = 0; i < NAMES; i++) {
		out_of_memory = i < without_memory;
		names[i] = intern(i);
	}
	ck_assert_uint_eq(core.names.count, NAMES);
	/* Chains stay short. */
	ck_assert_uint_ge(core.names.mask + 1, NAMES);
	for (unsigned i = 0; i < NAMES; i++) {
		ck_assert_ptr_eq(intern(i), names[i]);
		ck_assert_uint_eq(names[i]->refs, 2);
		rlk_name_drop(&core, names[i]);
	}
	/* Of every third, and so on: out of the middle of whatever they stand in. */
	for (unsigned step = 0; step < 3; step++) {
		for (unsigned i = step; i < NAMES; i += 3) {
			rlk_name_drop(&core, names[i]);
		}
	}
	rlk_core_fini(&core);
	ck_assert_int_eq(blocks, 0);
}

TEST(thousands_of_resources_are_told_apart)
{
	intern_all(0);
}

TEST(without_memory_for_a_larger_table_names_are_found_all_the_same)
{
	intern_all(NAMES / 2);
}

TEST(a_trace_is_cut_to_its_length_and_is_optional)
{
	char text[400];

	memset(text, 'x', sizeof text - 1);
	text[sizeof text - 1] = '\0';
	start(&traced);
	rlk_trace(&core, "node %u: %s", 3, "down");
	ck_assert_str_eq(heard, "node 3: down");
	rlk_trace(&core, "%s", text);
	ck_assert_uint_eq(strlen(heard), 255);
	rlk_core_fini(&core);
	start(&quiet);
	rlk_trace(&core, "to nobody");
	rlk_core_fini(&core);
}

SUITE("core", NULL, NULL)
