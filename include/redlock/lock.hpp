// lock.hpp - a part of redlock.hpp: locks, and permits of semaphores.
#ifndef REDLOCK_LOCK_HPP
#define REDLOCK_LOCK_HPP

#include <redlock/client.hpp>
#include <redlock/listener.hpp>

#include <chrono>
#include <initializer_list>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#if __cplusplus >= 201703L
#include <string_view>
#include <type_traits>
#endif

namespace redlock
{

// What a lock is for: one name, or several as in {"from", "to"}, of which it gets all or none. See
// redlock_lock_new_all().
class resources
{
#if __cplusplus >= 201703L
	template <class Type>
	using if_view = typename std::enable_if<std::is_same<Type, std::string_view>::value>::type;
#endif

    public:
	resources(const char *name) : names_(1, name)
	{
	}
	resources(const std::string &name) : names_(1, name)
	{
	}
	resources(std::initializer_list<std::string> names) : names_(names)
	{
	}
	resources(const std::vector<std::string> &names) : names_(names)
	{
	}
#if __cplusplus >= 201703L
	// From C++17 on a name may be a std::string_view. These are templates so that nothing else
	// is converted to one, which would be ambiguous.
	template <class View, class = if_view<View>>
	resources(const View &name) : names_(1, std::string(name))
	{
	}
	template <class View, class = if_view<View>>
	resources(std::initializer_list<View> names) : names_(names.begin(), names.end())
	{
	}
#endif
	std::vector<redlock_resource> list() const
	{
		std::vector<redlock_resource> all;

		for (const std::string &name : names_)
			all.push_back(redlock_resource{name.data(), name.size()});
		return all;
	}

    private:
	std::vector<std::string> names_;
};

// In place of the name of a lock: one of the permits of a semaphore. All clients together hold at
// most that many, and have to give the same number.
//
//	const redlock::semaphore conversions("convert", 4);
//	redlock::unique_lock permit(nodes, conversions);
//	std::cout << "number " << permit.slot() << " of 0 to 3\n";
struct semaphore {
	semaphore(const std::string &its_name, uint32_t its_permits)
	    : name(its_name), permits(its_permits)
	{
	}
	std::string name;
	uint32_t permits;
};

// The part of a unique_lock that std::lock_guard and std::scoped_lock use. They call unlock() in
// their destructors, so this one does not throw.
class lockable
{
    public:
	lockable(const lockable &) = delete;
	lockable &operator=(const lockable &) = delete;

	// Waits without a limit.
	void lock()
	{
		take(REDLOCK_WAIT_FOREVER);
	}
	// Tries once. False: another owner has the lock.
	bool try_lock()
	{
		return take(0);
	}
	// Waits for @wait at most. False: another owner had the lock all the time.
	template <class Rep, class Period>
	bool try_lock_for(const std::chrono::duration<Rep, Period> &wait)
	{
		return take(wait_ms(wait));
	}
	// The same, until a moment.
	template <class Clock, class Duration>
	bool try_lock_until(const std::chrono::time_point<Clock, Duration> &moment)
	{
		return try_lock_for(moment - Clock::now());
	}
	// Releases the lock. If too few nodes answer, only the trace says so, and the lock is free
	// when its TTL is over, at the latest. Does nothing after leave().
	void unlock() noexcept
	{
		// With a token but no lease, this would delete the keys of another process.
		if (!has_token_ || redlock_mutex_held(handle_))
			redlock_mutex_unlock(handle_, nullptr);
	}

    protected:
	lockable() = default;
	~lockable() = default;
	bool take(uint64_t wait_ms)
	{
		redlock_error why;
		int status = redlock_mutex_lock(handle_, wait_ms, &why);

		if (status != 0)
			rethrow();
		if (status == REDLOCK_EHELD || status == REDLOCK_ETIMEDOUT)
			return false;
		if (status != 0)
			throw error(why);
		return true;
	}
	// What a function of the options has thrown.
	void rethrow()
	{
		if (functions_)
			functions_->rethrow();
	}

	redlock_mutex *handle_ = nullptr;
	std::shared_ptr<listener> functions_{};
	bool has_token_ = false; // The option token is set.
};

// A lock that its destructor releases, used like std::unique_lock. Only one thread at a time may
// use it, but any thread may call cancel(), owns_lock(), validity() and fence(). With
// lock_options::per_thread, threads share one, each with a std::lock_guard of its own. Can be
// moved, but not copied.
class unique_lock : public lockable
{
    public:
	// Has no resource, and can only be assigned to, as a member of a class may be at first. A
	// lock that was moved from is the same.
	unique_lock() noexcept = default;
	// Acquires nothing yet.
	unique_lock(const client &nodes, const resources &what, std::defer_lock_t,
		    const lock_options &given = lock_options())
	{
		const std::vector<redlock_resource> all = what.list();
		lock_options asked = given;
		redlock_error why;

		asked.error = &why;
		functions_ = listener::of<redlock_lock>(asked);
		has_token_ = asked.token != nullptr;
		if (redlock_mutex_new_all(&handle_, nodes.native_handle(), all.data(), all.size(),
					  &asked) != 0)
			throw error(why);
	}
	// Waits without a limit.
	unique_lock(const client &nodes, const resources &what,
		    const lock_options &given = lock_options())
	    : unique_lock(nodes, what, std::defer_lock, given)
	{
		lock();
	}
	// Tries once.
	unique_lock(const client &nodes, const resources &what, std::try_to_lock_t,
		    const lock_options &given = lock_options())
	    : unique_lock(nodes, what, std::defer_lock, given)
	{
		try_lock();
	}
	// Waits for @wait at most.
	template <class Rep, class Period>
	unique_lock(const client &nodes, const resources &what,
		    const std::chrono::duration<Rep, Period> &wait,
		    const lock_options &given = lock_options())
	    : unique_lock(nodes, what, std::defer_lock, given)
	{
		try_lock_for(wait);
	}
	// Waits until @moment at the latest.
	template <class Clock, class Duration>
	unique_lock(const client &nodes, const resources &what,
		    const std::chrono::time_point<Clock, Duration> &moment,
		    const lock_options &given = lock_options())
	    : unique_lock(nodes, what, std::defer_lock, given)
	{
		try_lock_until(moment);
	}
	// The lock is a permit of a semaphore. Acquires nothing yet.
	unique_lock(const client &nodes, const semaphore &of, std::defer_lock_t,
		    const semaphore_options &given = semaphore_options())
	{
		semaphore_options asked = given;
		redlock_error why;

		asked.error = &why;
		functions_ = listener::of<redlock_semaphore>(asked);
		if (redlock_mutex_new_permit(&handle_, nodes.native_handle(), of.name.data(),
					     of.name.size(), of.permits, &asked) != 0)
			throw error(why);
	}
	// Waits without a limit.
	unique_lock(const client &nodes, const semaphore &of,
		    const semaphore_options &given = semaphore_options())
	    : unique_lock(nodes, of, std::defer_lock, given)
	{
		lock();
	}
	// @how is std::try_to_lock, a duration or a moment, as for any other lock.
	template <class How>
	unique_lock(const client &nodes, const semaphore &of, const How &how,
		    const semaphore_options &given = semaphore_options())
	    : unique_lock(nodes, of, std::defer_lock, given)
	{
		begin(how);
	}
	unique_lock(unique_lock &&other) noexcept
	{
		swap(other);
	}
	// Releases what this lock held before.
	unique_lock &operator=(unique_lock &&other) noexcept
	{
		unique_lock gone(std::move(other));
		swap(gone);
		return *this;
	}
	unique_lock(const unique_lock &) = delete;
	unique_lock &operator=(const unique_lock &) = delete;
	~unique_lock()
	{
		redlock_mutex_free(handle_);
	}
	void swap(unique_lock &other) noexcept
	{
		std::swap(handle_, other.handle_);
		functions_.swap(other.functions_);
		std::swap(has_token_, other.has_token_);
	}

	// Renews the lease for its full TTL.
	void extend()
	{
		redlock_error why;
		int status = redlock_mutex_extend(handle_, &why);

		rethrow();
		if (status != 0)
			throw error(why);
	}
	// Releases the lock. False: the lease had ended before, so that another client may have had
	// the lock. Throws if too few nodes answer.
	bool unlock()
	{
		redlock_error why;
		int status = redlock_mutex_unlock(handle_, &why);

		rethrow();
		if (status == REDLOCK_EEXPIRED || status == REDLOCK_ELOST)
			return false;
		if (status != 0)
			throw error(why);
		return true;
	}
	// Ends the wait of another thread, which throws REDLOCK_ECANCELED. False: no thread waits.
	bool cancel()
	{
		return redlock_mutex_cancel(handle_) == 0;
	}

	// Name of the lock. Several stand in the order of their bytes, with ", " between them.
	std::string name() const
	{
		size_t len = 0;
		const char *bytes = redlock_mutex_resource(handle_, &len);

		return bytes == nullptr ? std::string() : std::string(bytes, len);
	}
	// Whether the lease is valid at this moment. if (job) asks the same.
	bool owns_lock() const noexcept
	{
		return redlock_mutex_held(handle_);
	}
	explicit operator bool() const noexcept
	{
		return owns_lock();
	}
	// How long the lease is still valid.
	std::chrono::milliseconds validity() const noexcept
	{
		return std::chrono::milliseconds(redlock_mutex_validity_ms(handle_));
	}
	// Fencing token of the lease: see redlock_lock_fence(). 0 if the lock is not held, or
	// without lock_options::fence.
	uint64_t fence() const noexcept
	{
		return redlock_mutex_fence(handle_);
	}
	// Owner token of the lease: see redlock_lock_token(). Empty if the lock is not held.
	std::string token() const
	{
		size_t len = 0;
		const char *bytes = redlock_mutex_token(handle_, &len);

		return bytes == nullptr ? std::string() : std::string(bytes, len);
	}
	// Number of the permit, from 0 on: no other holder has the same one. -1 if the lock is not
	// held, or is no permit.
	int slot() const noexcept
	{
		return redlock_mutex_slot(handle_);
	}
	// Gives up the lock without releasing it: no other client gets it until the lease ends. Use
	// it after a job that no other machine is to repeat at once. Returns the owner token, with
	// which another process can continue the lease. Not for a permit. See redlock_leave().
	std::string leave()
	{
		std::string left = token();
		int status = redlock_mutex_leave(handle_);

		if (status != 0)
			throw failure(status, name());
		return left;
	}
	// The same, by the name that std::unique_lock has for it. To release the lock, call
	// unlock().
	std::string release()
	{
		return leave();
	}

    private:
	void begin(const lock_options &) = delete; // A permit has redlock::semaphore_options.
	void begin(std::try_to_lock_t)
	{
		try_lock();
	}
	template <class Rep, class Period>
	void begin(const std::chrono::duration<Rep, Period> &wait)
	{
		try_lock_for(wait);
	}
	template <class Clock, class Duration>
	void begin(const std::chrono::time_point<Clock, Duration> &moment)
	{
		try_lock_until(moment);
	}
};

inline void swap(unique_lock &one, unique_lock &other) noexcept
{
	one.swap(other);
}

} // namespace redlock

#endif
