// test_hpp_functions.cpp - lambdas in the options of clients, locks and permits in C++.
#include <atomic>
#include <cstring>
#include <stdexcept>
#include <thread>

#include "test_hpp.hpp"

namespace
{

const char resource[] = "orders:17";
using std::chrono::milliseconds;

void until(const std::function<bool()> &happens)
{
	while (!happens())
		std::this_thread::sleep_for(milliseconds(1));
}

redlock::lock_options brief()
{
	redlock::lock_options given;

	given.ttl_ms = 300;
	given.auto_renew = false;
	return given;
}

} // namespace

START_TEST(a_lambda_is_told_of_the_end_of_a_lease_wherever_the_lock_has_moved)
{
	redlock::client nodes = opened();
	std::string text, risk;
	std::atomic<int> status(0);
	redlock::unique_lock job;

	{
		redlock::lock_options given = brief();
		given.when_at_risk = [&](const redlock::event &now) {
			ck_assert_int_eq(now.status(), 0);
			risk = now.text();
		};
		given.when_lost = [&](const redlock::event &loss) {
			ck_assert_str_eq(loss.report().resource, resource);
			text = loss.text();
			status = loss.status();
		};
		redlock::unique_lock first(nodes, resource, given);
		job = std::move(first);
	}
	until([&] { return status != 0; });
	ck_assert_int_eq(status, REDLOCK_EEXPIRED);
	ck_assert_uint_eq(text.find("lock 'orders:17': the lease ran out, because it was not renewed"), 0);
	ck_assert_msg(risk.find("lock 'orders:17': the lease expires soon") == 0, "%s", risk.c_str());
	ck_assert(!job && !job.unlock());
}
END_TEST

START_TEST(a_lambda_may_destroy_its_own_lock)
{
	redlock::client nodes = opened();
	std::unique_ptr<redlock::unique_lock> job;
	std::atomic<bool> over(false);
	redlock::lock_options given = brief();
	const std::shared_ptr<std::string> captured = std::make_shared<std::string>("still here");

	given.ttl_ms = 1000; // Enough for lock() to be over by then.
	given.when_lost = [&, captured](const redlock::event &loss) {
		job.reset();
		ck_assert_str_eq(captured->c_str(), "still here");
		ck_assert(loss.text().find(resource) != std::string::npos);
		over = true;
	};
	job.reset(new redlock::unique_lock(nodes, resource, std::defer_lock, given));
	given = redlock::lock_options();
	job->lock();
	until([&] { return over.load(); });
	until([&] { return captured.use_count() == 1; }); // It goes with the lambda.
	ck_assert(!job);
	redlock::unique_lock again(nodes, resource);
}
END_TEST

START_TEST(no_lambda_is_called_after_its_lock_is_gone)
{
	redlock::client nodes = opened();

	for (int i = 0; i < 20; i++) {
		std::unique_ptr<std::atomic<int>> calls(new std::atomic<int>(0));
		std::atomic<int> &count = *calls;
		redlock::lock_options given;
		given.ttl_ms = 100;
		given.auto_renew = false;
		given.when_lost = [&](const redlock::event &) { ++count; };
		{
			redlock::unique_lock lock(nodes, resource, given);
			if (i % 2 == 0)
				std::this_thread::sleep_for(lock.validity());
		}
		ck_assert_int_le(count, 1);
	}
}
END_TEST

START_TEST(a_lambda_says_what_a_lock_or_a_permit_waits_for)
{
	redlock::client nodes = opened();
	redlock::unique_lock holder(nodes, resource);
	redlock::unique_lock permit(nodes, redlock::semaphore("convert", 1));
	redlock::lock_options given;
	redlock::semaphore_options same;
	redlock::unique_lock waiter, other;
	std::atomic<int> said(0);

	given.when_waiting = [&](const redlock::event &now) {
		ck_assert_int_eq(now.status(), REDLOCK_EHELD);
		said++;
		waiter.cancel();
	};
	same.when_waiting = [&](const redlock::event &now) {
		ck_assert_str_eq(now.report().resource, "convert");
		said++;
		other.cancel();
	};
	waiter = redlock::unique_lock(nodes, resource, std::defer_lock, given);
	other = redlock::unique_lock(nodes, redlock::semaphore("convert", 1), std::defer_lock,
				     same);
	for (redlock::unique_lock *lock : {&waiter, &other}) {
		try {
			lock->lock();
			ck_abort_msg("it is held by another one");
		} catch (const redlock::error &why) {
			ck_assert_int_eq(why.status(), REDLOCK_ECANCELED);
		}
	}
	ck_assert_int_eq(said, 2);
}
END_TEST

START_TEST(an_exception_of_a_lambda_reaches_the_program)
{
	redlock::client nodes = opened();
	redlock::lock_options given = brief();
	std::atomic<bool> called(false);

	given.when_lost = [&](const redlock::event &) {
		called = true;
		throw std::runtime_error("no room for the log");
	};
	redlock::unique_lock lock(nodes, resource, given);
	until([&] { return called.load(); });
	try {
		until([&] { return lock.unlock(); }); // The lambda may still be about to throw.
		ck_abort_msg("the lease is over");
	} catch (const std::runtime_error &why) {
		ck_assert_str_eq(why.what(), "no room for the log");
	}
	ck_assert(!lock.unlock()); // It comes once.
	lock.lock();
}
END_TEST

static void count_loss(redlock_lock *, int status, const redlock_report *, void *data)
{
	*static_cast<std::atomic<int> *>(data) = status;
}

START_TEST(callbacks_of_c_go_on_but_not_beside_lambdas)
{
	std::atomic<int> status(0);
	redlock::lock_options given;

	given.on_lost = count_loss;
	given.data = &status;
	redlock::unique_lock lock;
	{
		redlock::client nodes = opened();
		lock = redlock::unique_lock(nodes, resource, given);
		given.when_waiting = [](const redlock::event &) {};
		try {
			redlock::unique_lock both(nodes, "orders:18", given);
			ck_abort_msg("it has both");
		} catch (const redlock::error &why) {
			ck_assert_int_eq(why.status(), REDLOCK_EINVAL);
			ck_assert_ptr_nonnull(std::strstr(why.what(), "not together with on_lost"));
		}
	}
	ck_assert_int_eq(status, REDLOCK_ECLOSED);
	rig_do("DEL %s", resource); // The lock has outlived its client.
}
END_TEST

START_TEST(a_client_says_whether_locks_can_be_had_and_what_it_decides)
{
	std::atomic<int> status(1), lines(0), warning(-1);
	redlock::options given;

	given.when_quorum = [&](const redlock::event &now) {
		ck_assert_uint_eq(now.report().node_count, 3);
		status = now.status();
		throw std::runtime_error("without an effect");
	};
	given.when_traced = [&](const char *line) { lines += std::strlen(line) > 0; };
	given.tls_ca_file = "unused.pem";
	given.on_warning_data = &warning;
	given.on_warning = [](redlock_client *, const redlock_warning *issued, void *kind) {
		*static_cast<std::atomic<int> *>(kind) = issued->kind;
	};
	redlock::client first = opened(given);
	given = redlock::options();
	redlock::client nodes(std::move(first));
	until([&] { return status == 0; });
	redlock::unique_lock lock(nodes, resource);
	ck_assert(lock.unlock());
	server_kill(&rig.servers.at[0]);
	server_kill(&rig.servers.at[1]);
	until([&] { return status == REDLOCK_ENOQUORUM; });
	ck_assert_int_gt(lines, 0);
	ck_assert_int_eq(warning, REDLOCK_WARNING_TLS_UNUSED);
}
END_TEST

static void rig_user()
{
	server_options given = server_options();

	given.acl = "user default off\nuser app on >hunter2 ~* &* +@all";
	rig_open(3, &given);
}

START_TEST(a_lambda_has_the_password_at_each_log_in)
{
	std::atomic<bool> known(false);
	redlock::options given;

	given.reconnect_max_ms = 100;
	given.when_logging_in = [&](const char *address, redlock_credentials *answer) {
		ck_assert_ptr_nonnull(std::strchr(address, ':'));
		if (!known)
			throw std::runtime_error("hunter2 is not for logs");
		return redlock_credentials_set(answer, "app", "hunter2");
	};
	redlock::client nodes = opened(given);
	redlock::unique_lock lock(nodes, resource, std::defer_lock);
	try {
		lock.try_lock();
		ck_abort_msg("it has no password");
	} catch (const redlock::error &why) {
		ck_assert_ptr_nonnull(std::strstr(why.what(), "an exception of the program"));
		ck_assert_ptr_null(std::strstr(why.what(), "hunter2"));
	}
	known = true;
	lock.lock();
	ck_assert(lock.owns_lock());
}
END_TEST

int main()
{
	Suite *suite = suite_create("hpp functions");
	TCase *tcase = rig_case(suite, "C++", rig_3);
	TCase *login = rig_case(suite, "log-in", rig_user);

	tcase_add_test(tcase, a_lambda_is_told_of_the_end_of_a_lease_wherever_the_lock_has_moved);
	tcase_add_test(tcase, a_lambda_may_destroy_its_own_lock);
	tcase_add_test(tcase, no_lambda_is_called_after_its_lock_is_gone);
	tcase_add_test(tcase, a_lambda_says_what_a_lock_or_a_permit_waits_for);
	tcase_add_test(tcase, an_exception_of_a_lambda_reaches_the_program);
	tcase_add_test(tcase, callbacks_of_c_go_on_but_not_beside_lambdas);
	tcase_add_test(tcase, a_client_says_whether_locks_can_be_had_and_what_it_decides);
	tcase_add_test(login, a_lambda_has_the_password_at_each_log_in);
	return rig_run(suite);
}
