// guards.hpp - support for std::lock_guard and the other standard guards. Include redlock.hpp
// instead of this file.
#ifndef REDLOCK_GUARDS_HPP
#define REDLOCK_GUARDS_HPP

#include <redlock/lock.hpp>

#include <mutex>

namespace redlock
{

// An implementation detail of the support for std::scoped_lock. It maps redlock::unique_lock to
// redlock::lockable, and any other mutex type to itself.
template <class Mutex> struct seen_by_guards {
	typedef Mutex type;
};
template <> struct seen_by_guards<unique_lock> {
	typedef lockable type;
};

} // namespace redlock

// The standard guards unlock in their destructors, where an exception would terminate the program.
// A guard of a redlock::unique_lock therefore uses its lockable base class, whose unlock() never
// throws. In a std::scoped_lock, this applies only if the first mutex is a redlock::unique_lock.
namespace std
{

template <> class lock_guard<redlock::unique_lock> : public lock_guard<redlock::lockable>
{
      public:
	typedef redlock::unique_lock mutex_type;
	using lock_guard<redlock::lockable>::lock_guard;
};

template <> class unique_lock<redlock::unique_lock> : public unique_lock<redlock::lockable>
{
	typedef unique_lock<redlock::lockable> base;

      public:
	typedef redlock::unique_lock mutex_type;
	using base::base;
	unique_lock() = default;
	mutex_type *mutex() const noexcept
	{
		return static_cast<mutex_type *>(base::mutex());
	}
	mutex_type *release() noexcept
	{
		return static_cast<mutex_type *>(base::release());
	}
};

#ifdef __cpp_lib_scoped_lock
template <> class scoped_lock<redlock::unique_lock> : public scoped_lock<redlock::lockable>
{
      public:
	typedef redlock::unique_lock mutex_type;
	using scoped_lock<redlock::lockable>::scoped_lock;
};

template <class Second, class... More>
class scoped_lock<redlock::unique_lock, Second, More...>
    : public scoped_lock<redlock::lockable, typename redlock::seen_by_guards<Second>::type,
			 typename redlock::seen_by_guards<More>::type...>
{
      public:
	using scoped_lock<redlock::lockable, typename redlock::seen_by_guards<Second>::type,
			  typename redlock::seen_by_guards<More>::type...>::scoped_lock;
};
#endif

} // namespace std

#endif
