/* refusal.c - why a client begins nothing now. */
#include "client.h"

int rlk_client_refusal(const struct redlock_client *client)
{
	int status = rlk_client_end(client);

	return status == 0 && rlk_is_elsewhere(client) ? REDLOCK_ETHREAD : status;
}

int rlk_resource_refusal(const struct redlock_client *client, const void *resource,
			 size_t resource_len)
{
	resource_len = rlk_name_len(resource, resource_len);
	if (client == NULL || resource == NULL || resource_len == 0 ||
	    resource_len > RLK_RESOURCE_MAX) {
		return REDLOCK_EINVAL;
	}
	return rlk_client_refusal(client);
}
