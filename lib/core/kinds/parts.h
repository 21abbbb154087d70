/* parts.h - the resources behind one name: one, or several that are locked all or none. */
#ifndef RLK_PARTS_H
#define RLK_PARTS_H

#include <stdbool.h>
#include <stddef.h>

#include "../ports.h"

#define RLK_PARTS_MAX 16
/* In front of each of several: its length. */
#define RLK_PART_HEAD 4

struct rlk_part {
	const char *bytes;
	size_t len;
};

static inline bool rlk_is_several(const struct rlk_name *name)
{
	return name->several > 0;
}

static inline unsigned rlk_part_count(const struct rlk_name *name)
{
	return rlk_is_several(name) ? name->several : 1;
}

/* Write the head of a part of @len bytes; returns where they belong. */
char *rlk_part_begin(char *at, size_t len);
/* The part after *@part, which is zero at first. False: that was the last one. */
bool rlk_part_next(const struct rlk_name *name, struct rlk_part *part);
/* Returns the part at @index, or the last one if there are fewer. */
struct rlk_part rlk_part_at(const struct rlk_name *name, unsigned index);
/* Is there a resource that both names are for? */
bool rlk_names_meet(const struct rlk_name *a, const struct rlk_name *b);

#endif
