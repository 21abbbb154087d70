/* error_from_text.h - recovers the code of a node's error from its message. */
#ifndef RLK_CLIENT_ERROR_FROM_TEXT_H
#define RLK_CLIENT_ERROR_FROM_TEXT_H

#include <redlock/redlock.h>

/* Use this only for messages that a program passes in. @text may be NULL. */
enum redlock_node_error rlk_error_code_from_text(const char *text);

#endif
