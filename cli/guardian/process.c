/* process.c - what a process of this machine is called. */
#include "process.h"

#include "../output/output.h"

#include <stdio.h>
#include <string.h>

/* "4711 (name) S ...": the name may have any bytes in it. */
bool process_name(pid_t pid, char *name, size_t size)
{
	char path[64];
	char text[256];
	snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
	FILE *file = fopen(path, "re");
	if (file == NULL) {
		return false;
	}
	text[fread(text, 1, sizeof text - 1, file)] = '\0';
	fclose(file);
	const char *from = strchr(text, '(');
	const char *to = strrchr(text, ')');
	if (from == NULL || to == NULL || to[1] == '\0' || to[2] == 'Z' || to[2] == 'X') {
		return false;
	}
	out_escape(name, size, from + 1, (size_t)(to - from - 1));
	return true;
}
