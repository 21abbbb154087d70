// test_hpp.hpp - what the tests of the C++ wrapper share. It comes after std's headers, which do
// not stand the macros of check.h.
#ifndef REDLOCK_TEST_HPP_HPP
#define REDLOCK_TEST_HPP_HPP

#include <redlock/redlock.hpp>

extern "C" {
#include "rig.h"
#include "sandbox.h"
}

// A client of the rig's nodes. Its guard is off.
inline redlock::client opened(redlock::options given = redlock::options())
{
	std::vector<std::string> urls;

	for (size_t i = 0; i < rig.servers.count; i++)
		urls.push_back(rig.urls[i]);
	given.guard = REDLOCK_GUARD_OFF;
	given.ttl_ms = rig.options.ttl_ms;
	given.node_timeout_ms = rig.options.node_timeout_ms;
	return redlock::client(urls, given);
}

#endif
