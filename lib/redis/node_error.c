/* node_error.c - gives each error of a node its code, and keeps it while the core has the text.
 *
 * The library's own errors get their code where they arise. Texts of servers and systems are
 * classified once, where they arrive.
 *
 * The core knows only texts, which it copies between the members of a node. So each link records
 * the errors that it has passed to the core, and a text that comes back is looked up as a whole:
 *
 *     link --- text ---> core: error, past_error, refusal --- text ---> report
 *       '----- text and code ---> struct rlk_error_codes ---- code -----'
 *
 * No code travels inside a text, where it could be shown, cut off, or forged by a server. */
#include "node_error.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "phrases.h"

#define COUNT(array) (sizeof(array) / sizeof(array)[0])

void rlk_node_error_set(struct rlk_node_error *error, enum redlock_node_error code,
			const char *format, ...)
{
	va_list args;

	error->code = code;
	va_start(args, format);
	vsnprintf(error->text, sizeof error->text, format, args);
	va_end(args);
}

/* ---- Texts of servers and systems ------------------------------------------------------------ */

/* The first match counts, so special patterns come before general ones. */
static const struct rlk_error_pattern theirs[] = {
	/* TLS in a WebAssembly host, which reports a failure as a text only. go/tls.go and
	 * nodejs/tls.js must use the first phrase as it is. */
	{RLK_PHRASE_NO_TLS, REDLOCK_NODE_ERROR_NO_TLS},
	{"self-signed", REDLOCK_NODE_ERROR_CERT_AUTHORITY},

	/* What the server allows. */
	{"protected mode", REDLOCK_NODE_ERROR_PROTECTED_MODE},
	{"max number of clients", REDLOCK_NODE_ERROR_MAX_CLIENTS},
	{"WRONGPASS", REDLOCK_NODE_ERROR_WRONGPASS},
	{"invalid password", REDLOCK_NODE_ERROR_BAD_PASSWORD},
	{"NOAUTH", REDLOCK_NODE_ERROR_NOAUTH},
	{"no password is set", REDLOCK_NODE_ERROR_EXTRA_PASSWORD},
	{"without any password", REDLOCK_NODE_ERROR_EXTRA_PASSWORD},
	{"NOPERM", REDLOCK_NODE_ERROR_NOPERM},

	/* The state of the server. */
	{"READONLY", REDLOCK_NODE_ERROR_READONLY},
	{"MASTERDOWN", REDLOCK_NODE_ERROR_READONLY},
	{"LOADING", REDLOCK_NODE_ERROR_LOADING},
	{"is busy running", REDLOCK_NODE_ERROR_BUSY},
	{"MISCONF", REDLOCK_NODE_ERROR_MISCONF},
	{"OOM", REDLOCK_NODE_ERROR_OOM},
	{"NOREPLICAS", REDLOCK_NODE_ERROR_NOREPLICAS},

	/* The kind of server. */
	{"not allowed in cluster mode", REDLOCK_NODE_ERROR_CLUSTER_DB},
	{"DB index is out of range", REDLOCK_NODE_ERROR_NO_DATABASE},
	{"CROSSSLOT", REDLOCK_NODE_ERROR_CROSSSLOT},
	{"non local key", REDLOCK_NODE_ERROR_MOVED},
	{"MOVED ", REDLOCK_NODE_ERROR_MOVED},
	{"ASK ", REDLOCK_NODE_ERROR_CLUSTER},
	{"TRYAGAIN", REDLOCK_NODE_ERROR_CLUSTER},
	{"CLUSTERDOWN", REDLOCK_NODE_ERROR_CLUSTER},
	{"cluster", REDLOCK_NODE_ERROR_CLUSTER},
	{"unknown command", REDLOCK_NODE_ERROR_NO_COMMAND},
	{"Protocol error", REDLOCK_NODE_ERROR_PROTOCOL},

	/* The network. Go and Node.js begin the errors of the system with a small letter. */
	{"Connection refused", REDLOCK_NODE_ERROR_REFUSED},
	{"connection refused", REDLOCK_NODE_ERROR_REFUSED},
	{"o such file", REDLOCK_NODE_ERROR_NO_SOCKET},
	{"ermission denied", REDLOCK_NODE_ERROR_SOCKET_DENIED},
	{"unreachable", REDLOCK_NODE_ERROR_NO_ROUTE},
	{"o route to host", REDLOCK_NODE_ERROR_NO_ROUTE},
	{"has expired", REDLOCK_NODE_ERROR_CERT_EXPIRED},
	{"not yet valid", REDLOCK_NODE_ERROR_CERT_NOT_YET},
	{"oo many open files", REDLOCK_NODE_ERROR_TOO_MANY_FILES},

	/* Last, since it has no next step. */
	{"WRONGTYPE", REDLOCK_NODE_ERROR_WRONGTYPE},
};

const struct rlk_error_pattern *rlk_error_pattern_find(const struct rlk_error_pattern *patterns,
						       size_t count, const char *text)
{
	size_t i;

	for (i = 0; i < count; i++) {
		if (strstr(text, patterns[i].part) != NULL) {
			return &patterns[i];
		}
	}
	return NULL;
}

enum redlock_node_error rlk_node_error_classify(const char *text)
{
	const struct rlk_error_pattern *match = rlk_error_pattern_find(theirs, COUNT(theirs), text);

	return match != NULL ? match->code : REDLOCK_NODE_ERROR_OTHER;
}

/* ---- Texts that the core keeps --------------------------------------------------------------- */

/* The index of the error with this text, or the number of entries. */
static size_t find(const struct rlk_error_codes *codes, const char *text)
{
	size_t i = 0;

	while (i < COUNT(codes->known) && strcmp(codes->known[i].text, text) != 0) {
		i++;
	}
	return i;
}

static bool is_kept(const struct rlk_node *node, const char *text)
{
	return text[0] != '\0' &&
	       (strcmp(text, node->error) == 0 || strcmp(text, node->past_error) == 0 ||
		strcmp(text, node->refusal) == 0);
}

void rlk_error_codes_add(struct rlk_error_codes *codes, const struct rlk_node *node,
			 const struct rlk_node_error *error)
{
	size_t i = find(codes, error->text);

	if (i == COUNT(codes->known)) {
		/* The core keeps three texts, and no two entries are equal, so one is free. */
		i = 0;
		while (i + 1 < COUNT(codes->known) && is_kept(node, codes->known[i].text)) {
			i++;
		}
	}
	codes->known[i] = *error;
}

enum redlock_node_error rlk_error_codes_get(const struct rlk_error_codes *codes,
					    const struct rlk_node *node, const char *text)
{
	size_t i;

	if (text[0] == '\0') {
		return REDLOCK_NODE_ERROR_NONE;
	}
	i = find(codes, text);
	if (i < COUNT(codes->known)) {
		return codes->known[i].code;
	}
	/* The core writes two errors itself: when it bars the second address of a server, and when
	 * it drops a silent connection. */
	return text == node->error && node->state == RLK_UP && node->is_duplicate
		       ? REDLOCK_NODE_ERROR_DUPLICATE
		       : REDLOCK_NODE_ERROR_NO_ANSWER;
}
