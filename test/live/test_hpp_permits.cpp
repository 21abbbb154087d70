// test_hpp_permits.cpp - permits of semaphores in C++: they are locks, and std's guards take them.
#include <atomic>
#include <cstring>
#include <set>
#include <thread>

#include "test_hpp.hpp"

namespace
{

// NOLINTNEXTLINE(cert-err58-cpp): an exception here fails the test.
const redlock::semaphore two("convert", 2);
using std::chrono::milliseconds;

} // namespace

START_TEST(no_more_permits_are_held_than_there_are)
{
	redlock::client nodes = opened();
	redlock::unique_lock first(nodes, two);
	redlock::unique_lock second(nodes, two, std::chrono::minutes(1));
	redlock::unique_lock third(nodes, two, std::try_to_lock);

	ck_assert(first && second && !third);
	ck_assert(first.name() == "convert");
	ck_assert((std::set<int>{first.slot(), second.slot()} == std::set<int>{0, 1}));
	ck_assert_int_eq(third.slot(), -1);
	ck_assert(!third.try_lock_for(milliseconds(30)));
	const int slot = first.slot();
	ck_assert(first.unlock());
	ck_assert(third.try_lock_for(std::chrono::minutes(1)));
	ck_assert_int_eq(third.slot(), slot);
	third.extend();
	redlock::unique_lock late(nodes, two, std::chrono::steady_clock::now());
	ck_assert(!late);
}
END_TEST

START_TEST(a_permit_has_options_and_moves)
{
	redlock::client nodes = opened();
	redlock::semaphore_options given;

	given.fence = true;
	redlock::unique_lock permit(nodes, two, given);
	ck_assert_uint_gt(permit.fence(), 0);
	redlock::unique_lock other(std::move(permit));
	// NOLINTNEXTLINE(*-move,*.Move): this tests the moved-from object.
	ck_assert(other && !permit);
	permit = redlock::unique_lock(nodes, two, std::try_to_lock, given);
	ck_assert(permit && permit.slot() != other.slot());
	given.ttl_ms = 1;
	try {
		redlock::unique_lock brief(nodes, two, std::defer_lock, given);
		ck_abort_msg("the TTL is too short");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EINVAL);
		ck_assert_ptr_nonnull(std::strstr(why.what(), "ttl_ms"));
	}
	try {
		redlock::unique_lock none(nodes, redlock::semaphore("convert", 0));
		ck_abort_msg("it has no permits");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EINVAL);
	}
	try {
		permit.leave();
		ck_abort_msg("a permit cannot be left");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EUNSUPPORTED);
	}
	ck_assert(permit.owns_lock());
}
END_TEST

START_TEST(guards_of_std_take_permits)
{
	redlock::client nodes = opened();
	std::atomic<int> holders(0), most(0), turns(0);
	std::vector<std::thread> threads;

	for (int i = 0; i < 4; i++)
		threads.emplace_back([&] {
			redlock::unique_lock permit(nodes, two, std::defer_lock);
			for (int turn = 0; turn < 5; turn++, turns++) {
				std::lock_guard<redlock::unique_lock> guard(permit);
				const int now = ++holders;
				for (int seen = most; now > seen;)
					if (most.compare_exchange_weak(seen, now))
						break;
				std::this_thread::sleep_for(milliseconds(2));
				holders--;
			}
		});
	for (std::thread &thread : threads)
		thread.join();
	ck_assert_int_eq(turns, 20);
	ck_assert_int_le(most, 2);
}
END_TEST

START_TEST(a_lock_with_the_permits_option_explains_its_loss)
{
	redlock::client nodes = opened();
	redlock::lock_options options;
	std::string loss, thrown;

	options.permits = 1;
	options.when_lost = [&](const redlock::event &event) { loss = event.text(); };
	{
		redlock::unique_lock permit(nodes, "convert", options);

		ck_assert_int_eq(permit.slot(), 0);
		rig_until_everywhere("convert#0", permit.token().c_str());
		rig_do("DEL convert#0");
		for (int i = 0; i < 2; i++) { // The first one discovers the loss.
			try {
				permit.extend();
			} catch (const redlock::error &error) {
				thrown = error.what();
			}
		}
	}
	ck_assert(!loss.empty());
	ck_assert_str_eq(thrown.c_str(), loss.c_str());
}
END_TEST

int main()
{
	Suite *suite = suite_create("hpp permits");
	TCase *tcase = rig_case(suite, "C++", rig_3);

	tcase_add_test(tcase, no_more_permits_are_held_than_there_are);
	tcase_add_test(tcase, a_permit_has_options_and_moves);
	tcase_add_test(tcase, guards_of_std_take_permits);
	tcase_add_test(tcase, a_lock_with_the_permits_option_explains_its_loss);
	return rig_run(suite);
}
