/* test_testimony.c - what the replies of witnesses say, in the forms that servers use. */
#include <stdio.h>
#include <string.h>

#include "messages/append.h"
#include "redis/group/testimony.h"
#include "suite.h"

#define SELF "a 10.0.0.1:7000@17000 myself,slave b 0 0 5 connected\n"

static struct rlk_cluster_view view = {{100, 200, 300}, false, "seed"};
static struct rlk_testimony said;
static struct rlk_members others;

static bool read_nodes(const char *text)
{
	const redisReply reply = {
		.type = REDIS_REPLY_STRING, .str = (char *)text, .len = strlen(text)};

	said = (struct rlk_testimony){0};
	return rlk_read_cluster_nodes(&said, &others, &view, &reply);
}

static const char *host_of(const char *endpoint)
{
	char text[256];

	(void)snprintf(text, sizeof text, SELF "b %s master - 0 0 5 connected 100\n", endpoint);
	ck_assert(read_nodes(text));
	ck_assert_uint_eq(said.total, 2);
	return said.masters[0].server.address.host;
}

TEST(each_voter_gets_the_owner_of_its_slot)
{
	ck_assert(read_nodes(SELF "b 10.0.0.2:7001@17001 master - 0 0 5 connected 0-100 301-400\n"
				  "c 10.0.0.3:7002@17002 master - 0 0 9 connected 101-199 200\n"));
	ck_assert_str_eq(said.id, "a");
	ck_assert_uint_eq(others.count, 2);
	ck_assert_str_eq(said.masters[0].server.id, "b");
	ck_assert_uint_eq(said.masters[1].server.address.port, 7002);
	ck_assert_uint_eq(said.masters[1].epoch, 9);
	ck_assert_uint_eq(said.masters[2].server.address.port, 0);
}

TEST(a_slot_that_is_being_imported_has_not_changed_its_owner)
{
	ck_assert(
		read_nodes("b 10.0.0.2:7001@17001 master - 0 0 5 connected 100\n"
			   "a 10.0.0.1:7000@17000 myself,master - 0 0 6 connected 7 [100-<-b]\n"));
	ck_assert_str_eq(said.masters[0].server.id, "b");
}

TEST(failed_members_count_and_handshakes_do_not)
{
	ck_assert(read_nodes(SELF "b 10.0.0.2:7001@17001 master,fail - 0 0 5 disconnected\n"
				  "c :0@0 master,noaddr - 0 0 0 disconnected\n"
				  "d 10.0.0.4:7003@17003 slave,fail?,nofailover b 0 0 5 connected\n"
				  "f 10.0.0.6:7005@17005 master,fail? - 0 0 6 connected 7\n"
				  "e 10.0.0.5:7004@17004 handshake - 0 0 0 connected\n"));
	ck_assert_uint_eq(said.total, 5);
	ck_assert_uint_eq(said.down, 3);
	ck_assert(others.at[0].down && others.at[1].down && others.at[2].down &&
		  !others.at[3].down);
	ck_assert_str_eq(said.down_ids[0], "b");
	ck_assert_str_eq(said.down_ids[1], "c");
}

TEST(failed_members_are_counted_beyond_the_room_for_their_ids)
{
	char text[2048] = SELF;

	for (int i = 0; i < 20; i++) {
		rlk_append(text, sizeof text, "%d :0@0 master,noaddr - 0 0 0 disconnected\n", i);
	}
	ck_assert(read_nodes(text));
	ck_assert_uint_eq(said.down, 20);
	ck_assert_str_eq(said.down_ids[RLK_DOWN_IDS_MAX - 1], "7");
}

static const char *other_host_of(const char *endpoint, bool by_name)
{
	view.by_name = by_name;
	host_of(endpoint);
	view.by_name = false;
	ck_assert_str_eq(others.at[0].other_host, said.masters[0].server.other_host);
	return others.at[0].other_host;
}

TEST(a_member_with_a_name_and_an_ip_address_has_a_second_host)
{
	ck_assert_str_eq(other_host_of("10.0.0.2:7001@17001,b.example", false), "b.example");
	ck_assert_str_eq(other_host_of("fd00::2:7001@17001,b.example,shard-id=1", true), "fd00::2");
	ck_assert_str_eq(other_host_of("10.0.0.2:7001@17001", true), "");
	ck_assert_str_eq(other_host_of("10.0.0.2:7001@17001,,shard-id=1", false), "");
	ck_assert_str_eq(other_host_of("10.0.0.2:7001@17001,shard-id=1", false), "");
	ck_assert_str_eq(other_host_of("10.0.0.2:7001@17001,\033[2J", false), "");
}

TEST(a_host_name_is_used_only_where_a_certificate_needs_it)
{
	ck_assert_str_eq(host_of("10.0.0.2:7001@17001,b.example"), "10.0.0.2");
	ck_assert_str_eq(host_of("fd00::2:7001@17001"), "fd00::2");
	view.by_name = true;
	ck_assert_str_eq(host_of("10.0.0.2:7001@17001,b.example,shard-id=1"), "b.example");
	ck_assert_str_eq(host_of("10.0.0.2:7001@17001,,shard-id=1"), "10.0.0.2");
}

TEST(a_member_with_an_unusable_address_still_counts)
{
	ck_assert_str_eq(host_of("\033[2J:7001@17001"), "");
	ck_assert_str_eq(host_of("10.0.0.2:65536@17001"), "");
	ck_assert_str_eq(host_of(":7001@17001"), "");
}

TEST(a_server_that_is_alone_is_where_it_was_reached)
{
	ck_assert(read_nodes("a :7000@17000 myself,master - 0 0 0 connected 0-16383\n"));
	ck_assert_str_eq(said.masters[0].server.address.host, "seed");
}

TEST(a_list_that_is_damaged_is_refused_as_a_whole)
{
	ck_assert(!read_nodes(""));
	ck_assert(!read_nodes("b 10.0.0.2:7001@17001 master - 0 0 5 connected 100\n"));
	ck_assert(!read_nodes(SELF "b 10.0.0.2:7001@17001 master - 0 0"));
	ck_assert(!read_nodes(SELF "b 10.0.0.2:7001@17001 master - 0 0 5 connected 1x\n"));
	ck_assert(!read_nodes(SELF "b h:1@2 master - 0 0 18446744073709551616 connected\n"));
}

/* An array of the words in @text, each of which ends with a comma. It lasts until the next call. */
static redisReply *array_of(const char *text)
{
	static redisReply array, words[16], *elements[16];
	size_t n = 0;

	for (; *text != '\0'; text += words[n++].len + 1) {
		words[n] = (redisReply){
			.type = REDIS_REPLY_STRING, .str = (char *)text, .len = strcspn(text, ",")};
		elements[n] = &words[n];
	}
	array = (redisReply){.type = REDIS_REPLY_ARRAY, .elements = n, .element = elements};
	return &array;
}

#define WATCHED "ip,10.0.0.1,port,6379,config-epoch,4,num-other-sentinels,2,"

static uint64_t process_of(const char *master, const char *address)
{
	said = (struct rlk_testimony){0};
	ck_assert(rlk_read_sentinel_master(&said, array_of(master)));
	ck_assert(rlk_read_sentinel_address(&said, array_of(address)));
	return said.masters[0].process;
}

TEST(a_sentinel_vouches_for_a_process_once_it_knows_the_run_id)
{
	ck_assert_uint_eq(process_of(WATCHED "runid,abc,", "10.0.0.1,6379,"),
			  rlk_id_digest("abc", 3));
	ck_assert_uint_eq(process_of(WATCHED "runid,,", "10.0.0.1,6379,"), 0);
	ck_assert_uint_eq(process_of(WATCHED, "10.0.0.1,6379,"), 0);
}

TEST(the_run_id_of_the_old_address_is_ignored_during_a_failover)
{
	ck_assert_uint_eq(process_of(WATCHED "runid,abc,", "10.0.0.1,6380,"), 0);
	ck_assert_uint_eq(process_of(WATCHED "runid,abc,", "10.0.0.2,6379,"), 0);
	ck_assert_str_eq(said.masters[0].server.address.host, "10.0.0.2");
}

static bool is_down(const char *sentinel)
{
	redisReply *other = array_of(sentinel);
	const redisReply reply = {.type = REDIS_REPLY_ARRAY, .elements = 1, .element = &other};

	said = (struct rlk_testimony){0};
	ck_assert(rlk_read_sentinels(&said, &others, &reply));
	ck_assert_uint_eq(said.down, others.at[0].down);
	return others.at[0].down;
}

TEST(a_sentinel_that_is_only_disconnected_is_not_down)
{
	ck_assert(is_down("runid,b,flags,s_down,"));
	ck_assert(!is_down("runid,b,flags,disconnected,"));
}

SUITE("testimony", NULL, NULL)
