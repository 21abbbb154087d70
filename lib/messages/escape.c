/* escape.c - makes user input safe to include in a message.
 *
 * A control character could forge a line of a log or drive a terminal. A URL that was given in
 * place of a file name may contain a password. */
#include "escape.h"

#include <stdio.h>
#include <string.h>

/* The control characters are C0, DEL, C1, and the line and paragraph separators of Unicode. */
size_t rlk_control_length(const char *at, size_t left)
{
	const unsigned char *byte = (const unsigned char *)at;

	if (byte[0] == 0xc2 && left > 1 && (byte[1] & 0xe0) == 0x80) {
		return 2;
	}
	if (byte[0] == 0xe2 && left > 2 && byte[1] == 0x80 && (byte[2] & 0xfe) == 0xa8) {
		return 3;
	}
	return byte[0] < ' ' || byte[0] == 127;
}

/* Returns how many of the @length bytes fit into @out. */
static size_t escape(char *out, size_t size, const char *text, size_t length)
{
	size_t used = 0, control = 0, i;

	for (i = 0; i < length; i++) {
		control = control > 0 ? control : rlk_control_length(text + i, length - i);
		if (used + (control > 0 ? strlen("\\xNN") : 1) >= size) {
			break;
		}
		if (control > 0) {
			used += (size_t)snprintf(out + used, size - used, "\\x%02x",
						 (unsigned char)text[i]);
			control--;
		} else {
			out[used++] = text[i];
		}
	}
	out[used] = '\0';
	return i;
}

void rlk_escape(char *out, size_t size, const char *text)
{
	escape(out, size, text, strlen(text));
}

/* Returns the colon after which @path may contain a password, or NULL. Node.js and Go make paths
 * absolute, which turns redis://host into /folder/redis:/host, or into C:\folder\redis:\host. */
static const char *find_url_colon(const char *path)
{
	const char *colon = strchr(path, ':');

	/* Skip a Windows drive letter, with or without a leading slash. */
	if (colon != NULL && colon - path == (path[0] == '/' ? 2 : 1) &&
	    (colon[1] == '/' || colon[1] == '\\')) {
		colon = strchr(colon + 1, ':');
	}
	return colon != NULL && (strstr(colon, ":/") != NULL || strstr(colon, ":\\") != NULL ||
				 strchr(colon, '@') != NULL)
		       ? colon
		       : NULL;
}

bool rlk_path_is_url(const char *path)
{
	return find_url_colon(path) != NULL;
}

const char *rlk_path_shown(char out[RLK_PATH_SHOWN_MAX], const char *path)
{
	static const char hidden[] = ":... (a URL, not a path)";
	const char *colon = find_url_colon(path);
	size_t length = colon != NULL ? (size_t)(colon - path) : strlen(path);
	size_t shown = escape(out, RLK_PATH_SHOWN_MAX - strlen(hidden), path, length);

	strcat(out, colon != NULL ? hidden : shown < length ? "..." : "");
	return out;
}
