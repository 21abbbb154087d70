// options.hpp - a part of redlock.hpp: errors, and the options of clients and locks.
#ifndef REDLOCK_OPTIONS_HPP
#define REDLOCK_OPTIONS_HPP

#include <redlock/blocking.h>

#include <functional>
#include <stdexcept>
#include <string>

namespace redlock
{

// Thrown by all functions here. what() names the lock and says why, for each node, or which option
// is wrong.
class error : public std::runtime_error
{
    public:
	error(int status, const std::string &words) : std::runtime_error(words), status_(status)
	{
	}
	explicit error(const redlock_error &why) : error(why.status, why.text)
	{
	}
	explicit error(int status) : error(status, redlock_strerror(status))
	{
	}
	// One of the errors of libredlock(3), such as REDLOCK_ENOQUORUM.
	int status() const noexcept
	{
		return status_;
	}

    private:
	int status_;
};

// The argument of a callback: what has happened to a lock, or to the nodes.
class event
{
    public:
	event(int status, const redlock_report &report) noexcept : status_(status), report_(report)
	{
	}
	// As the callbacks of C get it, such as REDLOCK_EEXPIRED.
	int status() const noexcept
	{
		return status_;
	}
	// The event in one line: the lock, the status in words, and the reason of each node.
	std::string text() const
	{
		redlock_error words;

		return redlock_report_text(&report_, status_, &words);
	}
	// Answers of the nodes, and the lease: see redlock_report(3). Valid while the function
	// runs.
	const redlock_report &report() const noexcept
	{
		return report_;
	}

    private:
	int status_;
	const redlock_report &report_;
};

// For functions of C that return a status alone: the error names the lock as all others do.
inline error failure(int status, const std::string &name)
{
	redlock_report about = redlock_report();

	about.resource = name.empty() ? nullptr : name.c_str();
	about.resource_len = name.size();
	return error(status, event(status, about).text());
}

// Functions of the program, which may be lambdas with captures.
typedef std::function<void(const event &)> handler;
typedef std::function<void(const char *line)> line_handler;
typedef std::function<int(const char *address, redlock_credentials *answer)> login_handler;

// Functions in the options of a client, which may be lambdas with captures. Each comes in place of
// a callback of redlock_client_new().
//
// The thread of the client calls them, and they must not block. An exception that leaves one is
// dropped.
struct client_functions {
	// As on_quorum: the status is 0 if locks can be acquired, and REDLOCK_ENOQUORUM if not.
	handler when_quorum = nullptr;
	// As trace: gets a line for each decision. The first ones may come on the thread that opens
	// the client.
	line_handler when_traced = nullptr;
	// As credentials: gets the address of a node and the answer to fill in, and returns what
	// redlock_credentials_set() does. If it throws, the log-in fails.
	login_handler when_logging_in = nullptr;
};

// Functions in the options of a lock or of a permit, which may be lambdas with captures. They come
// in place of the callbacks of redlock_lock_new(): a lock cannot have both kinds.
//
//	options.when_lost = [&](const redlock::event &loss) { stop(loss.text()); };
//
// The thread of the client calls them, and they must not block. They may call owns_lock(),
// validity(), fence() and cancel() of the lock, and destroy it. None is called after the lock is
// gone: a thread that destroys it waits until a running function has returned.
//
// An exception that leaves one is thrown again where the program can catch it: by extend() or
// unlock() of the lock, or by lock() and the like if they do not acquire the lock.
struct lock_functions {
	// As on_lost: the lease has ended, and the program had not released it.
	handler when_lost = nullptr;
	// As on_at_risk: the end of the lease is near, and it was not renewed; or it is lost, and
	// when_lost comes next.
	handler when_at_risk = nullptr;
	// As on_waiting: says once a second what the lock waits for.
	handler when_waiting = nullptr;
};

// Options of a client, set to their defaults: see redlock_client_new().
struct options : redlock_options, client_functions {
	options()
	{
		redlock_options_init_sized(this, sizeof(redlock_options));
	}
};

// Options of a lock, set to their defaults: see redlock_lock_new().
struct lock_options : redlock_lock_options, lock_functions {
	lock_options()
	{
		redlock_lock_options_init_sized(this, sizeof(redlock_lock_options));
	}
};

// Options of a permit of a semaphore, set to their defaults: see redlock_semaphore_new().
struct semaphore_options : redlock_semaphore_options, lock_functions {
	semaphore_options()
	{
		redlock_semaphore_options_init_sized(this, sizeof(redlock_semaphore_options));
	}
};

} // namespace redlock

#endif
