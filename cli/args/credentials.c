/* credentials.c - the files with user and password for the nodes. The library reads them. */
#include "credentials.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

char *credentials_names(const struct credentials_files *files)
{
	size_t size = 1;
	for (size_t i = 0; i < files->count; i++) {
		size += strlen(files->paths[i]) + 1;
	}
	char *names = files->count > 0 ? malloc(size) : NULL;
	char *at = names;
	for (size_t i = 0; names != NULL && i < files->count; i++) {
		at = stpcpy(at, i > 0 ? "\n" : "");
		at = stpcpy(at, files->paths[i]);
	}
	return names;
}

const char *credentials_exposed(const struct args *args)
{
	struct stat about;
	for (size_t i = 0; i < args->credentials.count; i++) {
		const char *path = args->credentials.paths[i];
		if (stat(path, &about) == 0 && (about.st_mode & S_IROTH) != 0) {
			return path;
		}
	}
	return args->settings != NULL && args->settings->exposed ? args->settings->file : NULL;
}
