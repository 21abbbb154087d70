/* escape.h - makes user input safe to include in a message. */
#ifndef RLK_ESCAPE_H
#define RLK_ESCAPE_H

#include <stdbool.h>
#include <stddef.h>

#define RLK_PATH_SHOWN_MAX 512 /* In bytes, including the NUL. */

/* Returns the length of the control character at @at, or 0 if there is none. @left is the number of
 * remaining bytes, and must not be 0. */
size_t rlk_control_length(const char *at, size_t left);

/* Copy @text, with \xNN for each byte of a control character. The copy is truncated to fit.
 * Backslashes stay as they are, so escaping twice does no harm. */
void rlk_escape(char *out, size_t size, const char *text);

/* Returns true if @path looks like a URL, or like user:password@host. */
bool rlk_path_is_url(const char *path);

/* Write @path for a message: escaped, shortened, and without the password if it is a URL. Returns
 * @out. */
const char *rlk_path_shown(char out[RLK_PATH_SHOWN_MAX], const char *path);

#endif
