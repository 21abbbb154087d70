// redlock.hpp - the blocking lock for C++11 and later: RAII, exceptions, chrono.
//
// This header is the interface of redlock_blocking(3) in C++, and needs nothing else. What that
// page says of threads, callbacks and fork holds here, too. A lock is a lease: it can end before it
// is released. So call owns_lock() right before each step that needs the lock.
//
// Functions that return bool return false if another owner has the lock. They throw redlock::error
// for all other failures.
//
// This program waits up to five seconds for the lock "jobs:44". The nodes are its arguments:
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
//		return 0; // Here the lock is released.
//	}
//
// Build it with: c++ program.cc $(pkg-config --cflags --libs redlock)
//
// Common tasks, for a redlock::client nodes, a redlock::unique_lock job and its
// redlock::lock_options options:
//
//   Stop the work when the lock is lost
//       Set options.auto_renew, and options.when_lost to a lambda. It runs on the thread of the
//       client, so it must not block. If it throws, job.extend() or job.unlock() throws the same.
//   Let at most four work at once
//       redlock::unique_lock permit(nodes, redlock::semaphore("convert", 4)); permit.slot() is its
//       number, 0 to 3. Its options, with the same lambdas, are redlock::semaphore_options.
//   Wait for another owner, but not for servers that are down
//       options.quorum_wait_ms = 1000;
//   Learn what a lock waits for
//       Set options.when_waiting to a lambda.
//   Keep other machines from repeating a job at once
//       Call job.leave() in place of job.unlock(). No client gets the lock until its lease ends,
//       which options.ttl_ms sets.
//   Finish the work under way at the end of the program
//       nodes.drain(std::chrono::seconds(30)); a wait that this ends throws an error with the
//       status REDLOCK_ECLOSED.
//   Move to other servers, and keep all locks
//       nodes.set_nodes(urls, std::chrono::seconds(90)); redlock_client_set_nodes() has the steps.
//   Look at the servers
//       nodes.inspect(), nodes.stats(), and for Prometheus nodes.stats_text().
//   Learn when too few servers can vote
//       Set when_quorum in the redlock::options of the client.
#ifndef REDLOCK_REDLOCK_HPP
#define REDLOCK_REDLOCK_HPP

// ---- redlock.hpp(3): a distributed lock for C++11 and later ------------------------------------

#include <redlock/client.hpp>
#include <redlock/guards.hpp>
#include <redlock/lock.hpp>
#include <redlock/options.hpp>

#endif
