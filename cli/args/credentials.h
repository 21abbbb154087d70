/* credentials.h - the files with user and password for the nodes. */
#ifndef CLI_CREDENTIALS_H
#define CLI_CREDENTIALS_H

#include "args.h"

/* The file names in the form of redlock_options.credentials_file, to be freed; NULL: no files. */
char *credentials_names(const struct credentials_files *files);

/* A file with a password that every user of this machine may read, or NULL. */
const char *credentials_exposed(const struct args *args);

#endif
