/* other_type.h - texts about a key of another type that expires, which the library writes and the
 * command recognizes. */
#ifndef RLK_TEXT_OTHER_TYPE_H
#define RLK_TEXT_OTHER_TYPE_H

/* The owner of such a key, which has no token. It does not include the type, because a user may be
 * allowed to see that on only some nodes, and one holder would then look like two. */
#define RLK_OWNER_OTHER_TYPE "redlock:other-type"
/* The beginning of the warning about it. */
#define RLK_WARNING_OTHER_TYPE "the key '"

#endif
