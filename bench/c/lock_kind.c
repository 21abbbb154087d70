#include "lock_kind.h"

#include <stdio.h>
#include <string.h>

void lock_kind_init(struct lock_kind *kind, const struct plan *plan, const char *name,
		    uint32_t index)
{
	char padded[NAME_BYTES_MAX + 1] = "";
	size_t i;

	memset(padded, 'x', plan->name_bytes);
	memcpy(padded, name, strnlen(name, RESOURCE_NAME_MAX));
	kind->count = 1 + plan->extra_names;
	for (i = 0; i < kind->count; i++) {
		snprintf(kind->names[i], sizeof(kind->names[i]), i > 0 ? "%s:%zu" : "%s", padded,
			 i);
		kind->resources[i] = (struct redlock_resource){kind->names[i], REDLOCK_TEXT};
	}
	redlock_lock_options_init(&kind->options);
	kind->options.auto_renew = !plan->fixed;
	kind->options.permits = plan->permits;
	kind->options.fence = plan->fence != 0;
	kind->options.shared = plan->shared || index < plan->readers;
}

uint32_t lock_kind_callers(const struct plan *plan)
{
	return plan->rivals == RIVALS_OTHER_CLIENT
		       ? 2 * plan->in_flight
		       : plan->in_flight + (plan->rivals != RIVALS_NONE);
}

unsigned lock_kind_of_caller(struct lock_kind *kind, const struct plan *plan, uint32_t caller)
{
	char name[RESOURCE_NAME_MAX];

	snprintf(name, sizeof(name), RESOURCE_NAME_FORMAT, 'o',
		 plan->rivals == RIVALS_IN_CLIENT ? 0 : caller % plan->in_flight);
	lock_kind_init(kind, plan, name, caller);
	return plan->rivals == RIVALS_OTHER_CLIENT && caller >= plan->in_flight;
}
