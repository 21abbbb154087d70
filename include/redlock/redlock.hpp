// redlock.hpp - the blocking API for C++11 and later, with RAII, exceptions and std::chrono.
//
// This is a header-only wrapper around redlock_blocking(3), whose rules for threads, callbacks and
// fork() also apply here. A lock is a lease, which renews itself until it is released. Because
// renewal can fail, call owns_lock() immediately before each step that needs the lock.
//
// try_lock(), try_lock_for() and try_lock_until() return false if another owner holds the lock. The
// corresponding constructors then create a lock that converts to false, and so does the constructor
// without a time limit if the option unless_held is set. Other failures throw redlock::error.
// lock(), which the standard guards call, either acquires the lock or throws. With unless_held,
// false means that the other owner is confirmed, so a wait that merely times out throws too.
//
// The following program waits up to five seconds for the lock "jobs:44". It takes the URLs of the
// nodes as arguments.
//
//	#include <iostream>
//	#include <redlock/redlock.hpp>
//
//	int main(int argc, char **argv)
//	{
//		redlock::client nodes(std::vector<std::string>(argv + 1, argv + argc));
//		redlock::unique_lock job(nodes, "jobs:44", std::chrono::seconds(5));
//		if (!job)
//			return 1;
//		std::cout << "held for " << job.validity().count() << " ms\n";
//		return job.unlock() ? 0 : 1; // Unlike the destructor, it reports a loss.
//	}
//
// Build it with: c++ program.cc $(pkg-config --cflags --libs redlock)
//
// In the following list of common tasks, "nodes" is a redlock::client, "job" is a
// redlock::unique_lock, and "options" is the lock's redlock::lock_options.
//
//   Stop the work when the lock is lost
//       Set options.when_lost to a lambda. The lambda runs on the client's thread, so it must not
//       block. If it throws, job.extend() or job.unlock() rethrows the exception.
//   Allow up to four holders at a time
//       Create a permit with redlock::unique_lock permit(nodes, redlock::semaphore("convert", 4)).
//       permit.slot() returns its number, from 0 to 3. A permit takes redlock::semaphore_options,
//       which accept the same lambdas.
//   Wait for another owner, but not for servers that are down
//       Set options.quorum_wait_ms, for example to 1000.
//   Find out why a lock is waiting
//       Set options.when_waiting to a lambda.
//   Prevent other machines from repeating a job right away
//       Call job.leave() instead of job.unlock(). No client can acquire the lock until the lease
//       expires, so set options.ttl_ms accordingly, and set options.auto_renew to false.
//   Finish the work in progress before the program exits
//       Call nodes.drain(std::chrono::seconds(30)). Threads that are waiting for a lock get an
//       exception with the status REDLOCK_ECLOSED.
//   Move to other servers without losing any lock
//       Call nodes.set_nodes(urls, std::chrono::seconds(90)). redlock_client_set_nodes() describes
//       the procedure.
//   Monitor the servers and the client
//       Call nodes.inspect() or nodes.stats(), or nodes.stats_text() for Prometheus.
//   Be notified when too few servers can vote
//       Set when_quorum in the client's redlock::options.
#ifndef REDLOCK_REDLOCK_HPP
#define REDLOCK_REDLOCK_HPP

// ---- redlock.hpp(3): a distributed lock for C++11 and later ------------------------------------

#include <redlock/client.hpp>
#include <redlock/guards.hpp>
#include <redlock/lock.hpp>
#include <redlock/options.hpp>

#endif
