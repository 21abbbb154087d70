/* events.c - callbacks that are due: one at a time, when nothing else is on the stack.
 *
 * The core never calls its user from the middle of a decision. It notes the event, and the driver
 * has it delivered once all is decided. So a callback may do anything to any lock, even free the
 * lock that it is about. */
#include <string.h>

#include "base/list.h"
#include "lock_parts.h"

void rlk_event_add(struct rlk_lock *lock, enum rlk_event news, int status)
{
	struct rlk_core *core = lock->core;

	lock->events = (uint8_t)(lock->events | 1U << news);
	lock->status[news] = (int8_t)status;
	if (lock->in_events) {
		return;
	}
	lock->in_events = true;
	lock->next_event = NULL;
	if (core->news_tail != NULL) {
		core->news_tail->next_event = lock;
	} else {
		core->news = lock;
	}
	core->news_tail = lock;
}

bool rlk_event_is_due(const struct rlk_lock *lock, enum rlk_event news)
{
	return ((lock->events | lock->delivered) & (1U << news)) != 0;
}

void rlk_event_withdraw_lease(struct rlk_lock *lock)
{
	unsigned others = ~(1U << RLK_AT_RISK | 1U << RLK_LOST);

	lock->events = (uint8_t)(lock->events & others);
	lock->delivered = (uint8_t)(lock->delivered & others);
}

static void bury(struct rlk_lock *lock)
{
	RLK_INVARIANT(lock->state == RLK_IDLE && lock->attempt == NULL && !lock->in_events);
	rlk_timer_stop(&lock->core->timers, &lock->alarm);
	RLK_LIST_REMOVE(lock);
	rlk_name_drop(lock->core, lock->name);
	memset(lock->votes + lock->core->room, 0, lock->config.token_len);
	lock->user->gone(lock);
}

/* Returns whether there was anything to tell. */
static bool tell_all(struct rlk_lock *lock)
{
	bool told = lock->events != 0;
	unsigned news;

	/* Callbacks may cause more: that is for the next time. */
	lock->delivered = lock->events;
	lock->events = 0;
	for (news = 0; news < RLK_EVENT_KINDS; news++) {
		if ((lock->delivered & (1U << news)) == 0) {
			continue;
		}
		lock->delivered = (uint8_t)(lock->delivered & ~(1U << news));
		if (lock->freed && (news == RLK_AT_RISK || news == RLK_LOST)) {
			continue; /* The user has let go of the lease. */
		}
		if (lock->freed && lock->status[news] == 0 && news != RLK_RELEASED) {
			lock->status[news] = REDLOCK_ECANCELED; /* The lock no longer holds it. */
		}
		lock->user->tell(lock, (enum rlk_event)news, lock->status[news]);
	}
	return told;
}

bool rlk_core_deliver(struct rlk_core *core)
{
	struct rlk_lock *lock, *last = core->news_tail;
	bool told = false;

	/* Stop at the lock that is last now, not when the list is empty: a callback that tries
	 * again at once, and fails at once, must not keep the loop from turning. */
	while ((lock = core->news) != NULL) {
		core->news = lock->next_event;
		if (core->news == NULL) {
			core->news_tail = NULL;
		}
		lock->in_events = false;
		lock->delivering = true;
		told |= tell_all(lock);
		lock->delivering = false;
		if (lock->freed && !lock->in_events) {
			bury(lock);
		}
		if (lock == last) {
			break;
		}
	}
	return told;
}

void rlk_event_end(struct rlk_lock *lock)
{
	if (!lock->in_events && !lock->delivering) {
		bury(lock);
	}
}
