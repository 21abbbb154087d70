/* list.h - intrusive doubly linked lists, and RLK_CONTAINER_OF().
 *
 * A list is a pointer to its first item. Each item has the members `next` and `at`. The latter is
 * the address of the pointer that points to the item, so an item can be removed without knowing its
 * list. */
#ifndef RLK_LIST_H
#define RLK_LIST_H

#include <stddef.h>

#define RLK_LIST_ADD(list, item)                                                                   \
	do {                                                                                       \
		(item)->next = (list);                                                             \
		(item)->at = &(list);                                                              \
		if ((list) != NULL) {                                                              \
			(list)->at = &(item)->next;                                                \
		}                                                                                  \
		(list) = (item);                                                                   \
	} while (0)

#define RLK_LIST_REMOVE(item)                                                                      \
	do {                                                                                       \
		*(item)->at = (item)->next;                                                        \
		if ((item)->next != NULL) {                                                        \
			(item)->next->at = (item)->at;                                             \
		}                                                                                  \
	} while (0)

/* Returns the struct of @type whose @member is at @pointer. */
#define RLK_CONTAINER_OF(pointer, type, member) ((type *)((char *)(pointer)-offsetof(type, member)))

#endif
