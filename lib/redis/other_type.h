/* other_type.h - the owner that is reported for a key of another type that expires. */
#ifndef RLK_OTHER_TYPE_H
#define RLK_OTHER_TYPE_H

/* The owner of such a key, which has no token. It does not include the type, because a user may be
 * allowed to see that on only some nodes, and one holder would then look like two. */
#define RLK_OWNER_OTHER_TYPE "redlock:other-type"

/* The owner and the type that are reported instead if the key is the queue of another lock. */
#define RLK_OWNER_QUEUE "redlock:queue"
#define RLK_TYPE_QUEUE "queue"

#endif
