// test_hpp.cpp - the C++ wrapper: what holds of std::unique_lock holds of it, and what a lease
// adds.
#include <atomic>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <thread>

#include "test_hpp.hpp"

namespace
{

const char resource[] = "orders:17";
using std::chrono::milliseconds;

// An error names the lock.
void expect_named(const redlock::error &why, int status, const char *name = resource)
{
	ck_assert_int_eq(why.status(), status);
	ck_assert_msg(std::strstr(why.what(), name) != nullptr, "no '%s' in: %s", name, why.what());
}

} // namespace

START_TEST(a_lock_is_held_from_its_making_to_its_end)
{
	redlock::client nodes = opened();
	{
		redlock::unique_lock first(nodes, resource);
		ck_assert(first.owns_lock());
		ck_assert(static_cast<bool>(first));
		ck_assert(first.validity() > milliseconds(0));
		redlock::unique_lock second(nodes, resource, std::try_to_lock);
		ck_assert(!second);
		ck_assert(second.validity() == milliseconds(0));
		redlock::unique_lock third(nodes, resource, milliseconds(30));
		ck_assert(!third);
	}
	redlock::unique_lock again(nodes, resource, std::chrono::minutes(1));
	ck_assert(again.owns_lock());
	again.extend();
	ck_assert(again.unlock());
	ck_assert(!again.unlock());
	ck_assert(!again.cancel());
}
END_TEST

START_TEST(a_client_without_nodes_has_the_settings_of_the_machine)
{
	sandbox_enter();
	std::ofstream file("redlock.conf");
	redlock::options given;

	for (size_t i = 0; i < rig.servers.count; i++)
		file << "node = " << rig.urls[i] << "\n";
	file << "key-format = lock:%s\n";
	file.close();
	ck_assert_int_eq(setenv("REDLOCK_CONFIG", "redlock.conf", 1), 0);
	unsetenv("REDLOCK_NODES");
	given.guard = REDLOCK_GUARD_OFF;
	redlock::client nodes(given);
	{
		redlock::unique_lock lock(nodes, resource);
		size_t keys = 0;
		for (size_t i = 0; i < rig.servers.count; i++)
			keys += server_pttl(&rig.servers.at[i], "lock:orders:17") > 0;
		ck_assert(keys > rig.servers.count / 2);
		ck_assert(rig_count(resource, nullptr) == rig.servers.count);
	}
	ck_assert_int_eq(setenv("REDLOCK_CONFIG", "/nowhere/redlock.conf", 1), 0);
	try {
		redlock::client none;
		ck_abort_msg("there is no such file");
	} catch (const redlock::error &trouble) {
		ck_assert_ptr_nonnull(std::strstr(trouble.what(), "/nowhere/redlock.conf: No such"));
	}
}
END_TEST

START_TEST(a_lock_moves_and_std_guards_take_it)
{
	redlock::client nodes = opened();
	redlock::lock_options given;

	given.fence = true;
	redlock::unique_lock lock(nodes, resource, std::defer_lock, given);
	ck_assert(!lock);
	{
		std::lock_guard<redlock::unique_lock> guard(lock);
		ck_assert(lock.owns_lock());
		ck_assert(lock.fence() > 0);
	}
	ck_assert(!lock);
	ck_assert(lock.try_lock());
	redlock::unique_lock other(std::move(lock));
	ck_assert(other.owns_lock());
	ck_assert(!lock.owns_lock());
	lock = std::move(other);
	ck_assert(lock.owns_lock());
	redlock::client moved(std::move(nodes)); // Its locks go with it.
	ck_assert(lock.owns_lock());
	ck_assert(lock.unlock());
}
END_TEST

START_TEST(what_a_lock_held_is_released_when_another_one_moves_in)
{
	redlock::client nodes = opened();
	redlock::unique_lock lock(nodes, resource);
	redlock::unique_lock other(nodes, "orders:18");

	lock = std::move(other);
	ck_assert(lock.owns_lock());
	ck_assert(!other.owns_lock());
	redlock::unique_lock again(nodes, resource, std::chrono::minutes(1));
	ck_assert(again.owns_lock());
	redlock::unique_lock taken(nodes, "orders:18", std::try_to_lock);
	ck_assert(!taken);
	redlock::unique_lock &same = lock;
	lock = std::move(same);
	ck_assert(lock.owns_lock());
	nodes = opened(); // The first client goes. Its scopes still run, so their keys stay.
	ck_assert(!lock.owns_lock());
	ck_assert_uint_le(rig_count("orders:18", nullptr), 1);
	rig_do("DEL %s orders:18", resource);
}
END_TEST

// A job whose lock is made later than itself.
class worker
{
    public:
	explicit worker(redlock::client &&nodes) : nodes_(std::move(nodes))
	{
	}
	bool start()
	{
		job = redlock::unique_lock(nodes_, resource, std::chrono::minutes(1));
		return job.owns_lock();
	}

    private:
	redlock::client nodes_;

    public:
	redlock::unique_lock job;
};

START_TEST(a_lock_may_be_a_member_and_be_made_later)
{
	worker one(opened()), other(opened());

	ck_assert(!one.job && !one.job.cancel() && one.job.token().empty());
	try {
		one.job.lock();
		ck_abort_msg("it has no resource");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EINVAL);
		ck_assert_str_eq(why.what(), "mutex: NULL, was it ever created?");
	}
	ck_assert(one.start());
	swap(one.job, other.job);
	ck_assert(!one.job && other.job);
	other.job.swap(one.job);
	ck_assert(one.job && !other.job);
	one.job = redlock::unique_lock();
	ck_assert(other.start());
	redlock::client nodes = opened();
	redlock::unique_lock late(nodes, resource, std::chrono::steady_clock::now());
	ck_assert(!late);
}
END_TEST

START_TEST(threads_share_a_lock_as_they_would_a_mutex)
{
	redlock::client nodes = opened();
	redlock::lock_options given;
	std::vector<std::thread> threads;
	int sum = 0; // Guarded by the lock alone.

	given.per_thread = true;
	redlock::unique_lock mutex(nodes, resource, std::defer_lock, given);
	for (int i = 0; i < 4; i++)
		threads.emplace_back([&] {
			for (int turn = 0; turn < 10; turn++) {
				std::lock_guard<redlock::unique_lock> guard(mutex);
				sum++;
			}
		});
	for (std::thread &thread : threads)
		thread.join();
	ck_assert_int_eq(sum, 40);
}
END_TEST

START_TEST(nodes_are_read_from_the_environment)
{
	std::string list;

	for (size_t i = 0; i < rig.servers.count; i++)
		list += std::string(rig.urls[i]) + ",";
	ck_assert_int_eq(setenv("REDLOCK_NODES", list.c_str(), 1), 0);
	ck_assert_uint_eq(redlock::read_nodes().size(), rig.servers.count);
	redlock::client nodes(redlock::read_nodes());
	try {
		redlock::read_nodes("/nowhere/nodes");
		ck_abort_msg("there is no such file");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EINVAL);
	}
}
END_TEST

START_TEST(a_lock_that_was_left_is_taken_until_the_owner_of_its_token_goes_on)
{
	redlock::client nodes = opened();
	redlock::unique_lock lock(nodes, resource);
	const std::string token = lock.token();
	redlock::lock_options given;

	ck_assert(!token.empty());
	ck_assert(lock.leave() == token);
	ck_assert(!lock);
	try {
		lock.release(); // The same by another name.
		ck_abort_msg("nothing was held");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EEXPIRED);
	}
	redlock::unique_lock other(nodes, resource, std::try_to_lock);
	ck_assert(!other);
	given.token = token.data();
	given.token_len = token.size();
	redlock::unique_lock heir(nodes, resource, std::defer_lock, given);
	heir.extend();
	ck_assert(heir.owns_lock());
}
END_TEST

START_TEST(several_are_had_at_once_or_none)
{
	redlock::client nodes = opened();
	const std::vector<std::string> names = {"orders:18", resource};
	{
		redlock::unique_lock both(nodes, {resource, "orders:18"});
		ck_assert(both.owns_lock());
		redlock::unique_lock one(nodes, "orders:18", std::try_to_lock);
		ck_assert(!one);
		redlock::unique_lock same(nodes, names, milliseconds(30));
		ck_assert(!same);
	}
	redlock::unique_lock one(nodes, std::string(resource), std::chrono::minutes(1));
	redlock::unique_lock both(nodes, names, std::try_to_lock);
	ck_assert(!both);
	try {
		redlock::unique_lock twice(nodes, {resource, resource});
		ck_abort_msg("one is there twice");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EINVAL);
	}
}
END_TEST

START_TEST(readers_hold_together_and_a_writer_alone)
{
	redlock::client nodes = opened();
	redlock::lock_options shared;

	shared.shared = true;
	redlock::unique_lock first(nodes, resource, shared);
	redlock::unique_lock second(nodes, resource, std::try_to_lock, shared);
	redlock::unique_lock writer(nodes, resource, std::try_to_lock);
	ck_assert(first.owns_lock() && second.owns_lock() && !writer);
	second.extend();
	ck_assert(first.unlock());
	ck_assert(second.unlock());
	ck_assert(writer.try_lock_for(std::chrono::minutes(1)));
	ck_assert(!first.try_lock());
}
END_TEST

START_TEST(trouble_is_thrown_with_its_status_and_words)
{
	try {
		redlock::client nodes({"http://127.0.0.1"});
		ck_abort_msg("it was opened");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EINVAL);
		ck_assert_uint_gt(std::strlen(why.what()), 0);
	}
	redlock::client nodes = opened();
	try {
		redlock::unique_lock lock(nodes, "");
		ck_abort_msg("it has no name");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EINVAL);
		ck_assert_ptr_nonnull(std::strstr(why.what(), "resource: expected 1 to"));
	}
}
END_TEST

START_TEST(a_lock_on_several_names_has_one_fencing_token)
{
	redlock::client nodes = opened();
	redlock::lock_options fenced;

	fenced.fence = true;
	const uint64_t before = redlock::unique_lock(nodes, "from", fenced).fence();
	const uint64_t both = redlock::unique_lock(nodes, {"to", "from"}, fenced).fence();
	ck_assert_uint_gt(both, before);
	ck_assert_uint_gt(redlock::unique_lock(nodes, "to", fenced).fence(), both);
}
END_TEST

START_TEST(a_lock_tells_its_name_and_so_does_each_error)
{
	redlock::client nodes = opened();
	redlock::unique_lock lock(nodes, resource, std::defer_lock), none;
	redlock::unique_lock both(nodes, {"to", "from"}, std::defer_lock);

	ck_assert(lock.name() == resource && both.name() == "from, to" && none.name().empty());
	try {
		lock.extend();
		ck_abort_msg("nothing was held");
	} catch (const redlock::error &why) {
		expect_named(why, REDLOCK_EEXPIRED);
	}
	try {
		lock.leave();
		ck_abort_msg("nothing was held");
	} catch (const redlock::error &why) {
		expect_named(why, REDLOCK_EEXPIRED);
	}
	lock.lock();
	try {
		lock.lock();
		ck_abort_msg("it is held");
	} catch (const redlock::error &why) {
		expect_named(why, REDLOCK_EBUSY);
	}
	rig_hang(2);
	try {
		nodes.peek(resource);
		ck_abort_msg("most nodes hang");
	} catch (const redlock::error &why) {
		expect_named(why, REDLOCK_ENOQUORUM);
	}
	ck_assert(lock.unlock()); // It was held to the end.
	// This comes last, because it replaces the connections that carry the release.
	try {
		both.try_lock();
		ck_abort_msg("most nodes hang");
	} catch (const redlock::error &why) {
		expect_named(why, REDLOCK_ENOQUORUM, "from, to");
	}
	rig_go_on(2);
}
END_TEST

START_TEST(a_wait_is_cancelled_by_another_thread)
{
	redlock::client nodes = opened();
	redlock::unique_lock holder(nodes, resource);
	redlock::unique_lock waiter(nodes, resource, std::defer_lock);
	std::atomic<int> status(0);
	std::thread other([&] {
		try {
			waiter.lock();
		} catch (const redlock::error &why) {
			status = why.status();
		}
	});

	while (!waiter.cancel())
		std::this_thread::sleep_for(milliseconds(1));
	other.join();
	ck_assert_int_eq(status.load(), REDLOCK_ECANCELED);
	ck_assert(holder.owns_lock());
	std::thread last([&] { // As long as there are hours.
		ck_assert(waiter.try_lock_for(std::chrono::hours::max()));
	});
	std::this_thread::sleep_for(milliseconds(50));
	holder.unlock();
	last.join();
	ck_assert(waiter.owns_lock());
}
END_TEST

int main()
{
	Suite *suite = suite_create("hpp");
	TCase *tcase = rig_case(suite, "C++", rig_3);

	tcase_add_test(tcase, a_lock_is_held_from_its_making_to_its_end);
	tcase_add_test(tcase, a_client_without_nodes_has_the_settings_of_the_machine);
	tcase_add_test(tcase, a_lock_moves_and_std_guards_take_it);
	tcase_add_test(tcase, what_a_lock_held_is_released_when_another_one_moves_in);
	tcase_add_test(tcase, a_lock_may_be_a_member_and_be_made_later);
	tcase_add_test(tcase, threads_share_a_lock_as_they_would_a_mutex);
	tcase_add_test(tcase, nodes_are_read_from_the_environment);
	tcase_add_test(tcase, a_lock_that_was_left_is_taken_until_the_owner_of_its_token_goes_on);
	tcase_add_test(tcase, several_are_had_at_once_or_none);
	tcase_add_test(tcase, readers_hold_together_and_a_writer_alone);
	tcase_add_test(tcase, trouble_is_thrown_with_its_status_and_words);
	tcase_add_test(tcase, a_lock_on_several_names_has_one_fencing_token);
	tcase_add_test(tcase, a_lock_tells_its_name_and_so_does_each_error);
	tcase_add_test(tcase, a_wait_is_cancelled_by_another_thread);
	return rig_run(suite);
}
