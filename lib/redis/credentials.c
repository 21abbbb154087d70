/* credentials.c - user and password for one log-in: from the node's URL, from a file, or from the
 * program's callback.
 *
 * Those from a file or the callback are kept until the node has answered, in one block that is
 * overwritten before it is freed. */
#include "credentials.h"

#include <stdio.h>
#include <string.h>

#include "../text/secret.h"
#include "credentials_file.h"
#include "quote.h"

#define TEXT_MAX 65536
#define PREFIX "no credentials: "

int redlock_credentials_set(struct redlock_credentials *credentials, const char *user,
			    const char *password)
{
	const struct redlock_allocator *allocator;
	size_t user_size, password_size, why_size;
	char *block, *why;

	if (credentials == NULL || password == NULL || password[0] == '\0') {
		return REDLOCK_EINVAL;
	}
	user = user == NULL ? "" : user;
	user_size = strlen(user) + 1;
	password_size = strlen(password) + 1;
	if (user_size > TEXT_MAX || password_size > TEXT_MAX) {
		return REDLOCK_EINVAL;
	}
	allocator = credentials->allocator;
	block = allocator->calloc(1, user_size + password_size, allocator->data);
	if (block == NULL) {
		return REDLOCK_ENOMEM;
	}
	why = credentials->why;
	why_size = credentials->why_size;
	rlk_credentials_drop(credentials);
	memcpy(block, user, user_size);
	memcpy(block + user_size, password, password_size);
	*credentials = (struct redlock_credentials){
		.allocator = allocator,
		.user = block,
		.password = block + user_size,
		.block = block,
		.size = user_size + password_size,
		.why = why,
		.why_size = why_size,
	};
	return 0;
}

int redlock_credentials_fail(struct redlock_credentials *credentials, const char *why)
{
	size_t len = strlen(PREFIX);

	if (credentials != NULL && why != NULL && credentials->why != NULL) {
		rlk_quote(credentials->why + len, credentials->why_size - len, why, strlen(why),
			  (struct rlk_secret[RLK_SECRETS_MAX]){
				  {credentials->password, strlen(credentials->password)}});
	}
	return REDLOCK_ECANCELED;
}

/* Returns 0, or an error with the reason in credentials->why. */
static int ask_file(struct redlock_credentials *credentials, const char *path)
{
	struct rlk_credentials_file file;
	char why[512];
	const char *wrong = rlk_credentials_file_read(&file, path);
	int status = REDLOCK_EINVAL;

	if (wrong == NULL) {
		status = redlock_credentials_set(credentials, file.user, file.password);
		wrong = redlock_strerror(status);
		rlk_credentials_file_drop(&file);
	}
	if (status != 0) {
		snprintf(why, sizeof why, "%s: %s", path, wrong);
		redlock_credentials_fail(credentials, why);
	}
	return status;
}

static int ask_caller(struct redlock_credentials *credentials,
		      const struct rlk_credentials_source *source, const char *address)
{
	snprintf(credentials->why, credentials->why_size, PREFIX "the program has none to give");
	return source->ask(source->client, address, credentials, source->data);
}

bool rlk_credentials_get(struct redlock_credentials *credentials,
			 const struct rlk_credentials_source *source, const struct rlk_url *url,
			 const char *file, char *why, size_t size)
{
	int status = 0;

	*credentials = (struct redlock_credentials){.allocator = source->allocator,
						    .user = "",
						    .password = "",
						    .why = why,
						    .why_size = size};
	if (source->ask != NULL) {
		status = ask_caller(credentials, source, url->address);
	} else if (file != NULL) {
		snprintf(why, size, PREFIX);
		status = ask_file(credentials, file);
	} else {
		credentials->user = url->user;
		credentials->password = url->password;
	}
	if (status != 0) {
		rlk_credentials_drop(credentials);
		return false;
	}
	credentials->why = NULL;
	return true;
}

void rlk_credentials_drop(struct redlock_credentials *credentials)
{
	if (credentials->block != NULL) {
		rlk_wipe(credentials->block, credentials->size);
		credentials->allocator->free(credentials->block, credentials->allocator->data);
	}
	*credentials = (struct redlock_credentials){0};
}
