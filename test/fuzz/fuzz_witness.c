/* fuzz_witness.c - any bytes, as the replies of Sentinels and of the servers of a Cluster.
 *
 * Whatever is accepted has IDs and hosts that are safe to show and to resolve, and a total that
 * includes every member that it names. */
#include <string.h>

#include "fuzz.h"
#include "redis/group/testimony.h"
#include "redis/inbox.h"

static struct rlk_members others;

static void check_word(const char *word, size_t size)
{
	REQUIRE(memchr(word, '\0', size) != NULL);
	for (; *word != '\0'; word++) {
		REQUIRE(*word > ' ' && *word <= '~' && strchr("@/\\\"',", *word) == NULL);
	}
}

static void check_member(const struct rlk_member *member)
{
	check_word(member->id, sizeof member->id);
	check_word(member->address.host, sizeof member->address.host);
	REQUIRE(member->address.port <= UINT16_MAX);
	REQUIRE(member->address.port == 0 || member->address.host[0] != '\0');
}

static void check_others(const struct rlk_testimony *said)
{
	REQUIRE(others.count <= RLK_GROUP_MAX && others.count < said->total);
	REQUIRE(said->down <= said->total);
	for (unsigned i = 0; i < others.count; i++) {
		REQUIRE(others.at[i].id[0] != '\0');
		check_member(&others.at[i]);
	}
}

static void read_as_sentinel(const redisReply *reply)
{
	struct rlk_testimony said = {0};

	if (rlk_read_sentinel_id(&said, reply)) {
		REQUIRE(said.id[0] != '\0');
		check_word(said.id, sizeof said.id);
	}
	if (rlk_read_sentinel_master(&said, reply)) {
		REQUIRE(said.total > 0);
	}
	if (rlk_read_sentinel_address(&said, reply)) {
		REQUIRE(said.masters[0].server.address.port != 0);
		check_member(&said.masters[0].server);
	}
	if (rlk_read_sentinels(&said, &others, reply)) {
		REQUIRE(said.total > reply->elements);
		check_others(&said);
	}
}

static void read_as_cluster(const redisReply *reply, bool by_name)
{
	const struct rlk_cluster_view view = {{0, 2639, 16383}, by_name, "seed"};
	struct rlk_testimony said = {0};

	if (!rlk_read_cluster_nodes(&said, &others, &view, reply)) {
		return;
	}
	REQUIRE(said.id[0] != '\0');
	check_word(said.id, sizeof said.id);
	check_others(&said);
	for (unsigned i = 0; i < RLK_VOTERS_MAX; i++) {
		const struct rlk_member *master = &said.masters[i].server;

		REQUIRE(master->address.port == 0 || master->id[0] != '\0');
		check_member(master);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
	/* A mutation rarely keeps a length right, so the bytes are also tried as one string. */
	const redisReply text = {.type = REDIS_REPLY_STRING, .str = (char *)bytes, .len = size};
	redisReader *reader = redisReaderCreate();
	struct rlk_bounds bounds;
	void *reply;

	read_as_cluster(&text, false);
	read_as_cluster(&text, true);
	REQUIRE(reader != NULL);
	rlk_bounds_set(&bounds, reader);
	REQUIRE(redisReaderFeed(reader, (const char *)bytes, size) == REDIS_OK);
	while (redisReaderGetReply(reader, &reply) == REDIS_OK && reply != NULL) {
		read_as_sentinel(reply);
		read_as_cluster(reply, false);
		freeReplyObject(reply);
		rlk_bounds_next(&bounds);
	}
	redisReaderFree(reader);
	return 0;
}
