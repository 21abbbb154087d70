// nightly.cpp - runs a job on one machine at a time. It waits a limited time for the lock, and
// stops if the lock is lost.
//
//   c++ -std=c++11 nightly.cpp -o nightly $(pkg-config --cflags --libs redlock)
//   REDLOCK_NODES=redis://a,redis://b,redis://c ./nightly [STEPS]
//
// The same code works with one, three or five servers. The exit status is 0 if the job completed,
// 75 if another machine held the lock throughout the wait, 69 if too few servers can vote, and 79
// if the lock was lost during the job.
#include <cstdlib>
#include <iostream>
#include <redlock/redlock.hpp>
#include <thread>

namespace
{

const std::chrono::seconds patience(5);
const std::chrono::milliseconds step_length(50);

int nightly(int steps)
{
	redlock::client nodes;
	redlock::lock_options options;

	options.quorum_wait_ms = 2000; // Give up sooner if the servers are down.
	redlock::unique_lock job(nodes, "nightly-report", std::defer_lock, options);
	if (!job.try_lock_for(patience)) {
		std::cerr << "nightly: another machine holds the lock\n";
		return 75;
	}
	for (int step = 1; step <= steps && job.owns_lock(); step++) {
		std::this_thread::sleep_for(step_length); // Simulates the work.
		std::cout << "step " << step << std::endl;
	}
	return job.unlock() ? 0 : 79; // The client writes a warning about a lost lock.
}

} // namespace

int main(int argc, char **argv)
{
	try {
		return nightly(argc > 1 ? std::atoi(argv[1]) : 5);
	} catch (const redlock::error &why) {
		std::cerr << "nightly: " << why.what() << "\n";
		return why.status() == REDLOCK_EINVAL ? 64 : 69;
	}
}
