/* credentials_file.c - user and password from a file, which is read again at each log-in.
 *
 * A file has the password on one line, or the user and, on the next line, the password. Other
 * programs write it anew while we run, and may be half-way through: what cannot be used fails this
 * log-in, and the next one reads the file again. No message quotes what is in it. */
#include "credentials_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../text/bytes.h"
#include "../text/file.h"
#include "../text/secret.h"

#define TEXT_MAX 65536 /* As redlock_credentials_set() has it. */
#define FILE_MAX_BYTES (2 * TEXT_MAX)

static const char too_long[] = "too long for a user and a password";

/* A pipe would block, and be empty at the second log-in. */
static int open_file(const char *path, const char **wrong)
{
	struct stat about;
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);

	if (fd < 0 || fstat(fd, &about) != 0) {
		*wrong = strerror(errno);
	} else if (!S_ISREG(about.st_mode)) {
		*wrong = "not a regular file, which can be read again at each log-in";
	} else {
		return fd;
	}
	if (fd >= 0) {
		close(fd);
	}
	return -1;
}

/* Split the text in place into user and password. Returns NULL, or what is wrong. */
static const char *split(struct rlk_credentials_file *file)
{
	size_t length = strlen(file->text);
	char *end;

	while (length > 0 && file->text[length - 1] == '\n') {
		file->text[--length] = '\0';
	}
	end = strchr(file->text, '\n');
	file->user = end != NULL ? file->text : "";
	file->password = end != NULL ? end + 1 : file->text;
	if (end != NULL) {
		*end = '\0';
	}
	if (file->password[0] == '\0') {
		return "empty";
	}
	if (strchr(file->password, '\n') != NULL) {
		return "more than two lines: expected a password, or a user and, on the next "
		       "line, a password";
	}
	return strlen(file->user) >= TEXT_MAX || strlen(file->password) >= TEXT_MAX ? too_long
										    : NULL;
}

static const char *use_bytes(struct rlk_credentials_file *file, const char *bytes, ssize_t length)
{
	if (length < 0) {
		return strerror(errno);
	}
	if (length > FILE_MAX_BYTES) {
		return too_long;
	}
	file->text = rlk_plain_text(bytes, (size_t)length);
	if (file->text == NULL) {
		return "not a text file: save it as plain text";
	}
	file->size = strlen(file->text);
	return split(file);
}

const char *rlk_credentials_file_read(struct rlk_credentials_file *file, const char *path)
{
	const char *wrong = NULL;
	int fd = open_file(path, &wrong);
	char *bytes;

	*file = (struct rlk_credentials_file){0};
	if (fd < 0) {
		return wrong;
	}
	bytes = malloc(FILE_MAX_BYTES + 1);
	if (bytes == NULL) {
		wrong = strerror(ENOMEM);
	} else {
		wrong = use_bytes(file, bytes, rlk_read_bytes(fd, bytes, FILE_MAX_BYTES + 1));
		rlk_wipe(bytes, FILE_MAX_BYTES + 1);
	}
	free(bytes);
	close(fd);
	if (wrong != NULL) {
		rlk_credentials_file_drop(file);
	}
	return wrong;
}

void rlk_credentials_file_drop(struct rlk_credentials_file *file)
{
	if (file->text != NULL) {
		rlk_wipe(file->text, file->size);
		free(file->text);
	}
	*file = (struct rlk_credentials_file){0};
}
