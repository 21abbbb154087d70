// client.hpp - a part of redlock.hpp: a client, and what it can tell of its nodes.
#ifndef REDLOCK_CLIENT_HPP
#define REDLOCK_CLIENT_HPP

#include <redlock/options.hpp>

#include <chrono>
#include <cstdlib>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace redlock
{

// URLs of the nodes, for a client: from REDLOCK_NODES, or from the file @path. See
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

// Milliseconds of a wait, for the functions of C.
template <class Rep, class Period> uint64_t wait_ms(const std::chrono::duration<Rep, Period> &wait)
{
	typedef std::chrono::duration<double, std::milli> many;

	if (many(wait).count() >= 9e18)
		return REDLOCK_WAIT_FOREVER;
	auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(wait);
	if (ms < wait)
		++ms; // Not a moment less than was asked for.
	return ms.count() > 0 ? static_cast<uint64_t>(ms.count()) : 0;
}

// The client that has a lock, as client::peek() has seen it. It is false if the lock is free:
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
	// Time until the lease ends, unless it is renewed. 0: the lock is free.
	// milliseconds::max(): the lease has no end.
	std::chrono::milliseconds remaining() const noexcept
	{
		return !held		  ? std::chrono::milliseconds(0)
		       : remaining_ms < 0 ? std::chrono::milliseconds::max()
					  : std::chrono::milliseconds(remaining_ms);
	}
};

// How the nodes are, with the members of redlock_inspection. It can be copied, and a loop can go
// through its nodes:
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

// The connections to all nodes, and a thread of their own. Its destructor ends all leases, so it
// has to live for as long as its locks are used. Do not destroy it in a callback. Can be moved, but
// not copied.
class client
{
    public:
	// Does not wait for connections. URLs are those of redlock_client_new().
	explicit client(const std::vector<std::string> &urls, const options &given = options())
	{
		const std::vector<const char *> list = texts_of(urls);
		options asked = given;
		redlock_error why;

		call_functions(asked);
		if (redlock_blocking_open(&handle_, list.data(), list.size(), &asked, &why) != 0)
			throw error(why);
	}
	client(std::initializer_list<std::string> urls, const options &given = options())
	    : client(std::vector<std::string>(urls), given)
	{
	}
	// Has the nodes and the options of this machine's settings: see redlock_settings_read().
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
	~client()
	{
		if (redlock_blocking_close(handle_) != 0)
			functions_.release(); // In a callback: the client lives on, and calls them.
	}

	// Whether any client has the lock @name, and for how long. The holder can change at any
	// moment: to be sure of the lock, acquire it. See redlock_peek().
	holder peek(const std::string &name) const
	{
		holder found;

		check(redlock_blocking_peek(handle_, name.data(), name.size(), &found), name);
		return found;
	}
	// Asks each node how it is, and whether it would grant a lock. See redlock_inspect().
	inspection inspect() const
	{
		return inspect(nullptr, std::string());
	}
	// The same, and which owner has the lock @name there.
	inspection inspect(const std::string &name) const
	{
		return inspect(name.data(), name);
	}
	// What the client has done, in numbers. See redlock_client_stats().
	redlock_stats stats() const
	{
		redlock_stats numbers;

		check(redlock_blocking_stats(handle_, &numbers));
		return numbers;
	}
	// What each node has done. Their addresses are valid as long as the client has them.
	std::vector<redlock_node_stats> node_stats() const
	{
		std::vector<redlock_node_stats> all;
		redlock_node_stats numbers;
		int status;

		while ((status = redlock_blocking_node_stats(handle_, all.size(), &numbers)) == 0)
			all.push_back(numbers);
		if (all.empty() || status != REDLOCK_EINVAL) // That is: there is no such node.
			throw error(status);
		return all;
	}
	// All these numbers as text for Prometheus, with the label client="@label" unless it is
	// empty.
	std::string stats_text(const std::string &label = std::string()) const
	{
		const char *given = label.empty() ? nullptr : label.c_str();
		std::string text;
		size_t len = 0;

		do { // It may grow meanwhile.
			text.resize(len + 1);
			check(redlock_blocking_stats_text(handle_, given, &text[0], text.size(),
							  &len));
		} while (len >= text.size());
		text.resize(len);
		return text;
	}

	// Before the end of the program: acquires nothing new, and waits until no lock is held any
	// more, for @wait at most. False: a lock is still held. See redlock_client_drain().
	template <class Rep, class Period>
	bool drain(const std::chrono::duration<Rep, Period> &wait)
	{
		int status = redlock_blocking_drain(handle_, wait_ms(wait));

		if (status != REDLOCK_ETIMEDOUT)
			check(status);
		return status == 0;
	}

	// Changes the nodes while the client runs. Locks that are held stay held. URLs are as for a
	// new client, with "|" between two lists; without any, the settings of the machine are read
	// again. This waits until the client uses the new lists, for @wait at most. If that time is
	// over, it throws an error with the status REDLOCK_ETIMEDOUT and the reason of each node,
	// and the client changes in the background. See redlock_blocking_set_nodes().
	template <class Rep, class Period>
	void set_nodes(const std::vector<std::string> &urls,
		       const std::chrono::duration<Rep, Period> &wait)
	{
		change_nodes(urls, wait_ms(wait));
	}
	// The same, for as long as it takes.
	void set_nodes(const std::vector<std::string> &urls = std::vector<std::string>())
	{
		change_nodes(urls, REDLOCK_WAIT_FOREVER);
	}

	// For the functions of redlock_blocking(3).
	redlock_blocking *native_handle() const noexcept
	{
		return handle_;
	}

    private:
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
	void change_nodes(const std::vector<std::string> &urls, uint64_t most_ms)
	{
		const std::vector<const char *> list = texts_of(urls);
		redlock_error why;

		if (redlock_blocking_set_nodes(handle_, list.data(), list.size(), most_ms, &why) !=
		    0)
			throw error(why);
	}
	// @bytes is null to ask for no lock.
	inspection inspect(const char *bytes, const std::string &name) const
	{
		redlock_inspection *found = nullptr;

		check(redlock_blocking_inspect(handle_, bytes, name.size(), &found), name);
		return inspection(found);
	}

	// Lets the callbacks in @asked call the functions there.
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
		} catch (...) { // Its text may have the secret.
			return redlock_credentials_fail(answer, "an exception of the program");
		}
	}

	redlock_blocking *handle_ = nullptr;
	std::unique_ptr<client_functions> functions_{};
};

} // namespace redlock

#endif
