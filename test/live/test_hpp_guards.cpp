/* test_hpp_guards.cpp - std's guards over a lock whose nodes do not answer when it is given back: the
 * program goes on. */
#include <redlock/redlock.hpp>

#include <cstdio>
#include <cstring>
#include <future>
#include <memory>
#include <mutex>
#include <vector>

extern "C" {
#include "rig.h"
#include "sandbox.h"
}

namespace
{

const char *const resource = "orders:17";

redlock::client opened(redlock::options given = redlock::options())
{
	std::vector<std::string> urls;

	for (size_t i = 0; i < rig.servers.count; i++)
		urls.push_back(rig.urls[i]);
	given.guard = REDLOCK_GUARD_OFF;
	given.node_timeout_ms = 200;
	return redlock::client(urls, given);
}

// From now on most nodes hang, until it goes.
class outage
{
      public:
	outage()
	{
		for (size_t i = 0; i < 3; i++)
			server_stop(&rig.servers.at[i]);
	}
	~outage()
	{
		for (size_t i = 0; i < 3; i++)
			server_continue(&rig.servers.at[i]);
	}
	outage(const outage &) = delete;
	outage &operator=(const outage &) = delete;
};

void lose(const char *key)
{
	rig_until_count(key, nullptr, 0);
	rig_do("DEL %s", key);
}

} // namespace

START_TEST(a_lock_guard_ends_though_most_nodes_hang)
{
	redlock::client nodes = opened();
	redlock::unique_lock lock(nodes, resource, std::defer_lock);
	std::unique_ptr<outage> now;

	{
		std::lock_guard<redlock::unique_lock> guard(lock);
		ck_assert(lock.owns_lock());
		now.reset(new outage);
	}
	ck_assert(!lock.owns_lock());
}
END_TEST

START_TEST(a_unique_lock_over_it_ends_and_moves_and_leads_to_it)
{
	redlock::client nodes = opened();
	redlock::unique_lock lock(nodes, resource, std::defer_lock);
	std::unique_ptr<outage> now;

	{
		std::unique_lock<redlock::unique_lock> first(lock, std::defer_lock), guard;
		ck_assert(!first.owns_lock());
		ck_assert(first.try_lock_for(std::chrono::minutes(1)));
		guard = std::move(first);
		// NOLINTNEXTLINE(*-move,*.Move): this tests the moved-from object.
		ck_assert(guard.owns_lock() && guard.mutex() == &lock && !first.mutex());
		ck_assert(lock.owns_lock());
		now.reset(new outage);
	}
	ck_assert(!lock.owns_lock());
}
END_TEST

#ifdef __cpp_lib_scoped_lock
START_TEST(a_scoped_lock_over_several_ends)
{
	redlock::client nodes = opened();
	redlock::unique_lock lock(nodes, resource, std::defer_lock);
	redlock::unique_lock other(nodes, "orders:18", std::defer_lock);
	redlock::unique_lock permit(nodes, redlock::semaphore("convert", 2), std::defer_lock);
	std::mutex plain;
	std::unique_ptr<outage> now;

	{
		std::scoped_lock guard(lock, plain, other, permit);
		ck_assert(lock.owns_lock() && other.owns_lock() && !plain.try_lock());
		ck_assert(permit.slot() >= 0);
		now.reset(new outage);
	}
	ck_assert(!lock.owns_lock() && !other.owns_lock() && plain.try_lock());
	ck_assert(!permit.owns_lock());
	plain.unlock();
	now.reset();
	{
		std::scoped_lock guard(lock);
		ck_assert(lock.owns_lock());
		now.reset(new outage);
	}
	ck_assert(!lock.owns_lock());
}
END_TEST
#endif

START_TEST(a_guard_does_not_release_what_was_left)
{
	redlock::lock_options options;

	options.token = "of-the-job";
	options.token_len = 10;
	redlock::client nodes = opened();
	redlock::unique_lock lock;

	lock = redlock::unique_lock(nodes, resource, std::defer_lock, options);
	{
		std::lock_guard<redlock::unique_lock> guard(lock);
		lock.leave();
	}
	lock.extend(); // This throws if the keys are gone.
	{
		std::lock_guard<redlock::unique_lock> guard(lock, std::adopt_lock);
	}
	rig_until_gone(resource);
}
END_TEST

START_TEST(names_may_be_string_views)
{
	redlock::client nodes = opened();
	const std::string_view both = "orders:17,orders:18", name = both.substr(0, 9);
	redlock::unique_lock lock(nodes, name);
	redlock::unique_lock other(nodes, {both.substr(10), name}, std::try_to_lock);

	ck_assert(lock.owns_lock() && !other);
	redlock::unique_lock same(nodes, "orders:17", std::try_to_lock);
	ck_assert(!same);
}
END_TEST

// Behind another mutex, the guard calls the unlock() that returns a result.
START_TEST(a_scoped_lock_that_begins_with_another_mutex_ends_though_most_nodes_hang)
{
	redlock::client nodes = opened();
	redlock::unique_lock lock(nodes, resource, std::defer_lock);
	std::unique_ptr<outage> now;
	std::mutex local;

	{
		std::scoped_lock guard(local, lock);
		now.reset(new outage);
	}
	ck_assert(!lock.owns_lock());
}
END_TEST

// The destructor, a guard that never throws, and a guard that ignores the result of unlock().
START_TEST(a_scope_that_cannot_return_a_loss_warns)
{
	std::promise<redlock_warning_kind> warned;
	redlock::options given;
	std::mutex local;

	given.on_warning = [](redlock_client *, const redlock_warning *warning, void *promise) {
		static_cast<decltype(warned) *>(promise)->set_value(warning->kind);
	};
	given.on_warning_data = &warned;
	redlock::client nodes = opened(given);
	redlock::unique_lock lock(nodes, resource, std::defer_lock);

	if (_i == 0) {
		redlock::unique_lock scope(nodes, resource);
		lose(resource);
	} else if (_i == 1) {
		std::lock_guard<redlock::unique_lock> guard(lock);
		lose(resource);
	} else {
		std::scoped_lock guard(local, lock);
		lose(resource);
	}
	ck_assert_int_eq(warned.get_future().get(), REDLOCK_WARNING_LOST);
}
END_TEST

START_TEST(a_loss_is_written_to_standard_error_by_default_and_leaving_throws_it)
{
	char line[256] = "";

	sandbox_enter();
	ck_assert_ptr_nonnull(std::freopen("log", "w+", stderr));
	{
		redlock::client nodes = opened();
		redlock::unique_lock scope(nodes, resource), left(nodes, "left");

		lose(resource);
		lose("left");
		try {
			left.leave();
			ck_abort_msg("nothing was thrown");
		} catch (const redlock::error &why) {
			ck_assert_int_eq(why.status(), REDLOCK_ELOST);
		}
		scope = redlock::unique_lock();
	}
	std::rewind(stderr);
	ck_assert_ptr_nonnull(std::fgets(line, sizeof line, stderr));
	ck_assert_ptr_nonnull(std::strstr(line, "'orders:17' expired or was lost"));
}
END_TEST

START_TEST(no_guard_is_entered_when_unless_held_gives_up)
{
	redlock::client nodes = opened();
	redlock::lock_options options;

	rig_do("SET %s %s PX 60000", resource, STRANGER);
	options.unless_held = true;
	redlock::unique_lock job(nodes, resource, options);
	ck_assert(!job);
	try {
		std::lock_guard<redlock::unique_lock> guard(job);
		ck_abort_msg("the guard was entered without the lock");
	} catch (const redlock::error &why) {
		ck_assert_int_eq(why.status(), REDLOCK_EHELD);
	}
}
END_TEST

START_TEST(unless_held_gives_up_silently_only_for_a_confirmed_holder)
{
	const std::chrono::milliseconds wait(_i * 300);
	redlock::client nodes = opened();
	redlock::lock_options options;
	redlock::unique_lock job;

	options.unless_held = true;
	job = redlock::unique_lock(nodes, resource, std::defer_lock, options);
	// A reader keeps the lock out, but is not the job's holder.
	options.unless_held = false;
	options.auto_renew = options.shared = true;
	redlock::client other = opened();
	redlock::unique_lock reader(other, resource, options);
	try {
		job.try_lock_for(wait);
		ck_abort_msg("the job was skipped, although it runs nowhere");
	} catch (const redlock::error &why) {
		ck_assert(why.status() == REDLOCK_ETIMEDOUT || why.status() == REDLOCK_ENOQUORUM);
	}
}
END_TEST

int main()
{
	Suite *suite = suite_create("guards");
	TCase *tcase = rig_case(suite, "five nodes", rig_5);

	tcase_add_test(tcase, a_lock_guard_ends_though_most_nodes_hang);
	tcase_add_test(tcase, a_unique_lock_over_it_ends_and_moves_and_leads_to_it);
#ifdef __cpp_lib_scoped_lock
	tcase_add_test(tcase, a_scoped_lock_over_several_ends);
#endif
	tcase_add_test(tcase, a_guard_does_not_release_what_was_left);
	tcase_add_test(tcase, names_may_be_string_views);
	tcase_add_test(tcase,
		       a_scoped_lock_that_begins_with_another_mutex_ends_though_most_nodes_hang);
	tcase_add_loop_test(tcase, a_scope_that_cannot_return_a_loss_warns, 0, 3);
	tcase_add_test(tcase, a_loss_is_written_to_standard_error_by_default_and_leaving_throws_it);
	tcase_add_test(tcase, no_guard_is_entered_when_unless_held_gives_up);
	tcase_add_loop_test(tcase, unless_held_gives_up_silently_only_for_a_confirmed_holder, 0, 2);
	return rig_run(suite);
}
