/* credentials_file.h - user and password from a file. */
#ifndef RLK_CREDENTIALS_FILE_H
#define RLK_CREDENTIALS_FILE_H

#include <stddef.h>

/* The contents of such a file; all zero: nothing was read. */
struct rlk_credentials_file {
	const char *user; /* "": the default one. */
	const char *password;
	char *text;
	size_t size;
};

/* Returns NULL, or what is wrong; then there is nothing in @file. */
const char *rlk_credentials_file_read(struct rlk_credentials_file *file, const char *path);
/* Overwrite it, and free it. */
void rlk_credentials_file_drop(struct rlk_credentials_file *file);

#endif
