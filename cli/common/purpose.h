/* purpose.h - what the tool is doing, as `redlock status` shows it for the holder of a lock. */
#ifndef CLI_PURPOSE_H
#define CLI_PURPOSE_H

#include "../args/args.h"

void purpose_of(const struct args *args, char *text, size_t size);

#endif
