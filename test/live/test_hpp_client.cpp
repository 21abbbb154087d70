// test_hpp_client.cpp - what a client in C++ tells of its locks and nodes.
#include <cstring>
#include <thread>

#include "test_hpp.hpp"

namespace
{

const char resource[] = "orders:17";
using std::chrono::milliseconds;

} // namespace

START_TEST(a_look_reads_well_in_a_condition)
{
	redlock::client nodes = opened();

	if (const redlock::holder other = nodes.peek(resource))
		ck_abort_msg("the lock is free");
	ck_assert(nodes.peek(resource).remaining() == milliseconds(0));
	redlock::unique_lock lock(nodes, resource);
	const redlock::holder other = nodes.peek(resource);
	ck_assert(other);
	ck_assert(other.remaining() > milliseconds(0));
	ck_assert(other.remaining() <= milliseconds(rig.options.ttl_ms));
	ck_assert(lock.token() == other.owner);
	ck_assert(lock.unlock());
	rig_stranger(0, resource); // Without an end.
	rig_stranger(1, resource);
	ck_assert(nodes.peek(resource).remaining() == milliseconds::max());
	try {
		nodes.peek("");
		ck_abort_msg("it has no name");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EINVAL);
	}
}
END_TEST

START_TEST(an_inspection_is_a_value_that_outlives_its_client)
{
	size_t holders = 0, all = 0;
	std::unique_ptr<redlock::inspection> kept;

	{
		redlock::client nodes = opened();
		redlock::unique_lock lock(nodes, resource);
		redlock::inspection seen = nodes.inspect(resource);
		kept.reset(new redlock::inspection(seen));
		seen = nodes.inspect();
		ck_assert_uint_eq(seen.voters, rig.servers.count);
		ck_assert(!seen.begin()->held);
	}
	for (const redlock_node_status &node : *kept) {
		ck_assert_ptr_nonnull(std::strstr(rig.urls[all], node.address));
		holders += node.held;
		all++;
	}
	ck_assert_uint_eq(all, rig.servers.count);
	ck_assert_uint_ge(holders, kept->quorum);
}
END_TEST

START_TEST(numbers_come_as_values_and_as_text)
{
	redlock::client nodes = opened();
	redlock::unique_lock lock(nodes, resource);

	ck_assert_uint_eq(nodes.stats().held_now, 1);
	ck_assert_uint_eq(nodes.stats().grants, 1);
	const std::vector<redlock_node_stats> all = nodes.node_stats();
	ck_assert_uint_eq(all.size(), rig.servers.count);
	ck_assert_ptr_nonnull(std::strstr(rig.urls[2], all[2].address));
	ck_assert_uint_gt(all[0].requests + all[1].requests + all[2].requests, 0);
	const std::string text = nodes.stats_text("shop");
	ck_assert(text.find("client=\"shop\"") != std::string::npos);
	ck_assert(text.back() == '\n');
	ck_assert(nodes.stats_text().find("client=") == std::string::npos);
}
END_TEST

START_TEST(a_client_that_drains_waits_for_what_is_held)
{
	redlock::client nodes = opened();
	redlock::unique_lock lock(nodes, resource);

	ck_assert(!nodes.drain(milliseconds(20)));
	ck_assert(lock.owns_lock());
	try {
		redlock::unique_lock late(nodes, "orders:18");
		ck_abort_msg("nothing new is acquired");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_ECLOSED);
	}
	std::thread job([&] { ck_assert(lock.unlock()); });
	ck_assert(nodes.drain(std::chrono::hours::max()));
	job.join();
}
END_TEST

static std::vector<std::string> urls_of(size_t first, size_t end)
{
	return std::vector<std::string>(rig.urls + first, rig.urls + end);
}

START_TEST(other_nodes_take_over_while_a_lock_is_held)
{
	redlock::options options;
	options.guard = REDLOCK_GUARD_OFF;
	redlock::client nodes(urls_of(0, 1), options);
	redlock::unique_lock lock(nodes, resource);

	nodes.set_nodes({rig.urls[0], "|", rig.urls[1], rig.urls[2]});
	const redlock::inspection seen = nodes.inspect();
	ck_assert_uint_eq(seen.list_count, 2);
	ck_assert_uint_eq(seen.lists[0].quorum, 1);
	ck_assert_uint_eq(seen.lists[1].quorum, 2);
	lock.extend(); // Before that, the new nodes do not know of it.
	nodes.set_nodes(urls_of(1, 3), std::chrono::seconds(20));
	ck_assert_uint_eq(nodes.inspect().node_count, 2);
	lock.extend();
	ck_assert(lock.unlock());
}
END_TEST

START_TEST(a_change_of_nodes_that_fails_says_why)
{
	redlock::options options;
	options.guard = REDLOCK_GUARD_OFF;
	redlock::client nodes(urls_of(0, 1), options);

	try {
		nodes.set_nodes(urls_of(1, 3));
		ck_abort_msg("two clients could hold one lock");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EINVAL);
		ck_assert_ptr_nonnull(std::strstr(why.what(), "share no majority"));
	}
	server_kill(&rig.servers.at[1]);
	try {
		nodes.set_nodes({rig.urls[0], "|", rig.urls[1]}, milliseconds(200));
		ck_abort_msg("the new node is down");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_ETIMEDOUT);
		ck_assert_ptr_nonnull(std::strstr(why.what(), "unreachable"));
	}
	nodes.set_nodes({rig.urls[0]}); // It goes on, unless this ends it.
	ck_assert_uint_eq(nodes.inspect().node_count, 1);
}
END_TEST

START_TEST(a_client_that_was_moved_from_says_so)
{
	redlock::client nodes = opened();
	redlock::client other(std::move(nodes));

	for (int i = 0; i < 4; i++) {
		try {
			// NOLINTNEXTLINE(*-move,*.Move): this tests the moved-from object.
			i == 0	 ? (void)nodes.peek(resource)
			: i == 1 ? (void)nodes.inspect()
			: i == 2 ? (void)nodes.stats()
				 : (void)nodes.node_stats();
			ck_abort_msg("it has no nodes");
		} catch (const redlock::error &why) {
			ck_assert_int_eq(why.status(), REDLOCK_EINVAL);
		}
	}
}
END_TEST

int main()
{
	Suite *suite = suite_create("hpp client");
	TCase *tcase = rig_case(suite, "C++", rig_3);

	tcase_add_test(tcase, a_look_reads_well_in_a_condition);
	tcase_add_test(tcase, an_inspection_is_a_value_that_outlives_its_client);
	tcase_add_test(tcase, numbers_come_as_values_and_as_text);
	tcase_add_test(tcase, a_client_that_drains_waits_for_what_is_held);
	tcase_add_test(tcase, other_nodes_take_over_while_a_lock_is_held);
	tcase_add_test(tcase, a_change_of_nodes_that_fails_says_why);
	tcase_add_test(tcase, a_client_that_was_moved_from_says_so);
	return rig_run(suite);
}
