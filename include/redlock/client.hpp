// client.hpp - the client class and its query results. Include redlock.hpp instead of this file.
#ifndef REDLOCK_CLIENT_HPP
#define REDLOCK_CLIENT_HPP

#include <redlock/options.hpp>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace redlock
{

// Reads the URLs of the nodes from the file @path, or from REDLOCK_NODES if @path is null. See
// redlock_nodes_read().
inline std::vector<std::string> read_nodes(const char *path = nullptr)
{
	redlock_nodes *found = nullptr;
	redlock_error why;

	if (redlock_nodes_read(&found, path, &why) != 0)
		throw error(why);
	const std::unique_ptr<redlock_nodes, void (*)(void *)> freed(found, std::free);
	return std::vector<std::string>(found->urls, found->urls + found->count);
}

// Converts a duration to the milliseconds that the C functions expect.
template <class Rep, class Period> uint64_t wait_ms(const std::chrono::duration<Rep, Period> &wait)
{
	typedef std::chrono::duration<double, std::milli> float_ms;

	if (float_ms(wait).count() >= 9e18)
		return REDLOCK_WAIT_FOREVER;
	auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(wait);
	if (ms < wait)
		++ms; // Round up, so that the wait is never shorter than requested.
	return ms.count() > 0 ? static_cast<uint64_t>(ms.count()) : 0;
}

// The holder of a lock, as returned by client::peek(). It converts to false if the lock is free:
//
//	if (const redlock::holder other = nodes.peek("report"))
//		std::cout << "held for " << other.remaining().count() << " ms\n";
struct holder : redlock_holder {
	holder() : redlock_holder()
	{
	}
	explicit operator bool() const noexcept
	{
		return held;
	}
	// Returns the time until the lease expires unless it is renewed. The result is 0 if the
	// lock is free, and milliseconds::max() if the lease never expires.
	std::chrono::milliseconds remaining() const noexcept
	{
		return !held		  ? std::chrono::milliseconds(0)
		       : remaining_ms < 0 ? std::chrono::milliseconds::max()
					  : std::chrono::milliseconds(remaining_ms);
	}
};

// The state of the nodes, as returned by client::inspect(). It has the members of
// redlock_inspection, can be copied, and can be used in a range-based for loop:
//
//	for (const redlock_node_status &node : nodes.inspect())
//		std::cout << node.address << " " << node.error << "\n";
class inspection : public redlock_inspection
{
    public:
	explicit inspection(redlock_inspection *found)
	    : redlock_inspection(*found), memory_(found, std::free)
	{
	}
	const redlock_node_status *begin() const noexcept
	{
		return nodes;
	}
	const redlock_node_status *end() const noexcept
	{
		return nodes + node_count;
	}

    private:
	std::shared_ptr<void> memory_;
};

// A client, which owns the connections to all nodes and a background thread. Its destructor gives
// up all leases, so the client must exist for as long as its locks are in use. Do not destroy it in
// a handler or callback. A client can be moved but not copied.
class client
{
    public:
	// Creates a client for the nodes in @urls, without waiting for the connections to be
	// established. See redlock_client_new() for the URL format.
	//
	// Unless on_warning is set, the client writes REDLOCK_WARNING_LOST and
	// REDLOCK_WARNING_RENEWED to standard error, because the program has no other way to learn
	// of them.
	explicit client(const std::vector<std::string> &urls, const options &given = options())
	{
		const std::vector<const char *> list = texts_of(urls);
		options asked = given;
		redlock_error why;

		call_functions(asked);
		if (asked.on_warning == nullptr)
			asked.on_warning = log_warning;
		if (redlock_blocking_open(&handle_, list.data(), list.size(), &asked, &why) != 0)
			throw error(why);
	}
	client(std::initializer_list<std::string> urls, const options &given = options())
	    : client(std::vector<std::string>(urls), given)
	{
	}
	// Creates a client with the nodes and options from REDLOCK_NODES and the settings file. See
	// redlock_settings_read().
	explicit client(const options &given = options())
	    : client(std::vector<std::string>(), given)
	{
	}
	client(client &&other) noexcept
	    : handle_(other.handle_), functions_(std::move(other.functions_))
	{
		other.handle_ = nullptr;
	}
	client &operator=(client &&other) noexcept
	{
		client gone(std::move(other));
		std::swap(handle_, gone.handle_);
		functions_.swap(gone.functions_);
		return *this;
	}
	client(const client &) = delete;
	client &operator=(const client &) = delete;
	// Closes the client. This waits for the locks that other threads hold, at most until their
	// leases expire. See redlock_blocking_close().
	~client()
	{
		if (redlock_blocking_close(handle_) != 0)
			(void)functions_.release(); // In a callback: the client still needs them.
	}

	// Checks whether any client holds the lock @name, and for how much longer. The holder can
	// change at any moment, so acquire the lock if you need to rely on the answer. See
	// redlock_peek().
	holder peek(const std::string &name) const
	{
		holder found;
		redlock_error why;

		if (redlock_blocking_peek_ex(handle_, name.data(), name.size(), &found, &why) != 0)
			throw error(why.status, why.text);
		return found;
	}
	// Queries the state of every node, including whether it would grant a lock. See
	// redlock_inspect().
	inspection inspect() const
	{
		return inspect(nullptr, std::string());
	}
	// Queries the state of every node, and the owner of the lock @name on each of them.
	inspection inspect(const std::string &name) const
	{
		return inspect(name.data(), name);
	}
	// Returns the statistics of the client. See redlock_client_stats().
	redlock_stats stats() const
	{
		redlock_stats numbers;

		check(redlock_blocking_stats(handle_, &numbers));
		return numbers;
	}
	// Returns the statistics of each node. An address in the result is valid for as long as the
	// client uses that node.
	std::vector<redlock_node_stats> node_stats() const
	{
		std::vector<redlock_node_stats> all;
		redlock_node_stats numbers;
		int status;

		while ((status = redlock_blocking_node_stats(handle_, all.size(), &numbers)) == 0)
			all.push_back(numbers);
		if (all.empty() || status != REDLOCK_EINVAL) // EINVAL: past the last node.
			throw error(status);
		return all;
	}
	// Returns all statistics in the Prometheus text format. Unless @label is empty, each line
	// has the label client="@label".
	std::string stats_text(const std::string &label = std::string()) const
	{
		const char *given = label.empty() ? nullptr : label.c_str();
		std::string text;
		size_t len = 0;

		do { // The text may grow between two calls.
			text.resize(len + 1);
			check(redlock_blocking_stats_text(handle_, given, &text[0], text.size(),
							  &len));
		} while (len >= text.size());
		text.resize(len);
		return text;
	}

	// Stops acquiring locks, and waits up to @wait until none is held. Returns false if a lock
	// is still held after that time. Call it before the program exits, to let the work in
	// progress finish. See redlock_client_drain().
	template <class Rep, class Period>
	bool drain(const std::chrono::duration<Rep, Period> &wait)
	{
		int status = redlock_blocking_drain(handle_, wait_ms(wait));

		if (status != REDLOCK_ETIMEDOUT)
			check(status);
		return status == 0;
	}

	// Changes the nodes of a running client, and waits up to @wait for the change to take
	// effect. Locks that are held remain held. @urls has the same format as for the
	// constructor, with the element "|" between an old and a new list. If it is empty, the
	// client reads the nodes from the machine's settings again. If the wait times out, the
	// function throws an error with the status REDLOCK_ETIMEDOUT and the reason for each node,
	// and the change continues in the background. See redlock_blocking_set_nodes().
	template <class Rep, class Period>
	void set_nodes(const std::vector<std::string> &urls,
		       const std::chrono::duration<Rep, Period> &wait)
	{
		change_nodes(urls, wait_ms(wait));
	}
	// Changes the nodes of a running client, and waits indefinitely for the change to take
	// effect.
	void set_nodes(const std::vector<std::string> &urls = std::vector<std::string>())
	{
		change_nodes(urls, REDLOCK_WAIT_FOREVER);
	}

	// Returns the underlying C client, for use with the functions of redlock_blocking(3).
	redlock_blocking *native_handle() const noexcept
	{
		return handle_;
	}

    private:
	static void log_warning(redlock_client *, const redlock_warning *warning, void *)
	{
		if (warning->kind == REDLOCK_WARNING_LOST || warning->kind == REDLOCK_WARNING_RENEWED)
			(void)std::fprintf(stderr, "redlock: warning: %s\n", warning->text);
	}
	static void check(int status, const std::string &name = std::string())
	{
		if (status != 0)
			throw failure(status, name);
	}
	static std::vector<const char *> texts_of(const std::vector<std::string> &urls)
	{
		std::vector<const char *> texts;

		texts.reserve(urls.size());
		for (const std::string &url : urls)
			texts.push_back(url.c_str());
		return texts;
	}
	void change_nodes(const std::vector<std::string> &urls, uint64_t limit_ms)
	{
		const std::vector<const char *> list = texts_of(urls);
		redlock_error why;

		if (redlock_blocking_set_nodes(handle_, list.data(), list.size(), limit_ms, &why) !=
		    0)
			throw error(why);
	}
	// @bytes is null if no lock is to be inspected.
	inspection inspect(const char *bytes, const std::string &name) const
	{
		redlock_inspection *found = nullptr;

		check(redlock_blocking_inspect(handle_, bytes, name.size(), &found), name);
		return inspection(found);
	}

	// Sets the C callbacks in @asked so that they call its handlers.
	void call_functions(options &asked)
	{
		functions_.reset(new client_functions(asked));
		if (asked.when_quorum) {
			asked.on_quorum = on_quorum;
			asked.on_quorum_data = functions_.get();
		}
		if (asked.when_traced) {
			asked.trace = trace;
			asked.trace_data = functions_.get();
		}
		if (asked.when_logging_in) {
			asked.credentials = credentials;
			asked.credentials_data = functions_.get();
		}
	}
	static void on_quorum(redlock_client *, int status, const redlock_report *report,
			      void *functions) noexcept
	{
		try {
			static_cast<client_functions *>(functions)->when_quorum(
				event(status, *report));
		} catch (...) {
		}
	}
	static void trace(redlock_client *, const char *line, void *functions) noexcept
	{
		try {
			static_cast<client_functions *>(functions)->when_traced(line);
		} catch (...) {
		}
	}
	static int credentials(redlock_client *, const char *address, redlock_credentials *answer,
			       void *functions) noexcept
	{
		try {
			return static_cast<client_functions *>(functions)->when_logging_in(address,
											   answer);
		} catch (...) { // The exception's message might contain the password.
			return redlock_credentials_fail(answer, "an exception of the program");
		}
	}

	redlock_blocking *handle_ = nullptr;
	std::unique_ptr<client_functions> functions_{};
};

} // namespace redlock

#endif
