/* group_warnings.c - reports a URL that does not match its group. */
#include "group_warnings.h"

#include <string.h>

#include "../../core/group/strangers.h"
#include "../../text/digest.h"
#include "../link.h"
#include "../phrases.h"
#include "group_errors.h"
#include "witness.h"

void rlk_group_warn_of_url(const struct rlk_group *group, const struct rlk_witness *stranger)
{
	const struct rlk_group_link *link = (const struct rlk_group_link *)group;
	const char *node = link->url.address;
	char address[RLK_SHOWN_ADDRESS_MAX];

	if (stranger == NULL) {
		rlk_warn(link->all, REDLOCK_WARNING_WITNESSES, rlk_digest(node, strlen(node)), node,
			 "%s: the group has %u Sentinels, and the URL lists fewer, so a minority "
			 "that has forgotten the others could confirm a former master. "
			 "Next: list all of them; see docs/sentinel-and-cluster.md",
			 node, group->witnesses.reported);
		return;
	}
	rlk_address_show(address, stranger->member.address.host, stranger->member.address.port);
	rlk_warn(link->all, REDLOCK_WARNING_WITNESSES, ~rlk_digest(address, strlen(address)), node,
		 "%s: the server at %s belongs to another group, which could grant the same locks. "
		 "Next: remove that address from the URL and from the group; see "
		 "docs/sentinel-and-cluster.md",
		 node, address);
}

void rlk_group_explain_stranger(const struct rlk_group *group, unsigned voter,
				struct rlk_node_error *why)
{
	const struct rlk_witness *stranger = rlk_strangers_culprit(&group->witnesses);
	char address[RLK_SHOWN_ADDRESS_MAX];

	if (stranger == NULL) {
		rlk_group_explain(group, voter, why);
		return;
	}
	rlk_address_show(address, stranger->member.address.host, stranger->member.address.port);
	rlk_node_error_set(why, REDLOCK_NODE_ERROR_NOT_WITNESS,
			   "the server at %.80s belongs to another group", address);
}
