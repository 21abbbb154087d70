/* settings.h - node URLs, and the settings of this machine. Included by redlock.h. */
#ifndef REDLOCK_SETTINGS_H
#define REDLOCK_SETTINGS_H

#include <redlock/options.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- redlock_settings(3): node URLs, and the settings of this machine ------------------------ */

/* A URL has one of the following forms:
 *
 *   redis://[user[:password]@]host[:port][/db]
 *                        A TCP connection. Enclose IPv6 addresses in brackets, and percent-encode
 *                        reserved characters.
 *   rediss://...         The same, but with TLS 1.2 or later, or the version that the machine's
 *                        policy requires. The server's certificate must be valid and must match the
 *                        host.
 *   unix:///path[?db=n]  A Unix domain socket. A user and password may precede the path, as in
 *                        unix://user:password@/path.
 *   redis+sentinel://[user:password@]host[:port][,host...]/name[/db]
 *                        The master that these Sentinels know by this name. The group needs at
 *                        least three. One address is enough for three, but list all Sentinels of a
 *                        larger group; the default port is 26379. The user and password are the
 *                        master's. If the Sentinels have their own, append
 *                        ?sentinel_password=password, and &sentinel_username=user for an ACL user.
 *   redis+cluster://[user:password@]host[:port][,host...][?voters=3]
 *                        The Redis Cluster of these servers. All locks are in one slot. With
 *                        voters=3, a lock needs two of three slots.
 *
 * The last two forms name a group, whose failovers the client follows. A group's URL is one element
 * of @urls, and counts as one node, or as three with voters=3. For TLS, write rediss+sentinel:// or
 * rediss+cluster://. See docs/sentinel-and-cluster.md for their certificates and limits. In every
 * scheme, valkey is a synonym for redis.
 *
 * To specify an old and a new list of nodes, separate them with the element "|". A lock then needs
 * a majority of each list. See redlock_client_set_nodes().
 *
 * The library resolves host names on its own threads, at most one per server, so a lookup that
 * hangs delays only its node. Host names must be ASCII, so write an international name in its xn--
 * form. */

/* The maximum number of nodes per client. */
#define REDLOCK_NODES_MAX 32

/* The result of redlock_settings_read(). Later versions may add members at the end. */
struct redlock_settings {
	/* The number of elements in @urls, including any "|" between two lists of nodes. */
	size_t url_count;
	/* The URL of each node. The URLs may contain passwords. */
	const char *const *urls;
	/* The default options, overridden by those in the settings file, so none is "not set". You
	 * may change the members. Pass this pointer itself to redlock_client_new(), because a copy
	 * of the structure may be too short. If the environment variable REDLOCK_KEY_FORMAT differs
	 * from the key format of the settings, key_format is empty, and you must replace it before
	 * you can create a client. */
	struct redlock_options *options;
	/* The path of the settings file, or NULL if there is none. */
	const char *file;
	/* The source of the URLs, which is either that path or "REDLOCK_NODES". */
	const char *nodes_from;
	/* The line number of each element of @urls, including any "|", or 0 if the element did not
	 * come from a file. */
	const unsigned *lines;
	/* True if the file contains unseen-failovers = accept. */
	bool accepts_unseen_failovers;
	/* True if the file contains a password and is readable by all users of the machine. */
	bool exposed;
	/* A one-line warning for the program's log, or NULL. It lists the ignored environment
	 * variables, such as REDLOCK_MAX_TTL, that are named like a setting and have a different
	 * value. */
	const char *warning;
};

/**
 * Reads the settings of this machine.
 *
 * Use it to examine or modify the settings that redlock_client_new() would read.
 *
 * The settings are read from /etc/redlock.conf, or from the file named by the environment variable
 * REDLOCK_CONFIG; see redlock.conf(5). A list of URLs in the variable REDLOCK_NODES replaces the
 * file's nodes, but not its other settings. Programs that run with another user's privileges, such
 * as set-user-ID programs, ignore both variables.
 *
 * Returns 0 and sets *@settings, which the caller must free with redlock_settings_free(). Otherwise
 * it returns one of these errors, with the file name and line number in @error:
 *
 *   REDLOCK_EINVAL  The file cannot be read or contains an invalid line, or neither the file nor
 *                   the variable specifies a node. Invalid lines are never skipped.
 *   REDLOCK_ENOMEM  Memory could not be allocated.
 */
#define redlock_settings_read(settings, error)                                                     \
	redlock_settings_read_sized((settings), sizeof(struct redlock_options), (error))
REDLOCK_API int redlock_settings_read_sized(struct redlock_settings **settings, size_t options_size,
					    struct redlock_error *error);

/** Frees the settings, which may be NULL, after overwriting any passwords in them. */
REDLOCK_API void redlock_settings_free(struct redlock_settings *settings);

/* A list of node URLs that can be passed to redlock_client_new() or redlock_blocking_open(). */
struct redlock_nodes {
	/* The number of elements in @urls, including any "|" between two lists. */
	size_t count;
	/* The URL of each node. The URLs may contain passwords. */
	const char *const *urls;
};

/**
 * Reads a list of node URLs from the file @path or, if @path is NULL, from the environment variable
 * REDLOCK_NODES. To get the key format and the maximum TTL of the machine as well, use
 * redlock_settings_read().
 *
 * The URLs are separated by commas, spaces, quotes or newlines, or are given as a JSON array. A "#"
 * starts a comment that extends to the end of the line. The list may begin with REDLOCK_NODES=, as
 * in the output of "redlock cluster start", or with "export REDLOCK_NODES=". Any other text is an
 * error, such as another variable or a JSON object. A file must be in UTF-8, with or without a
 * byte-order mark, and with any line endings.
 *
 * The commas between the hosts of a Sentinel or Cluster URL belong to that URL, and must not be
 * followed by a space or a newline.
 *
 * An old and a new list are separated by "|", which becomes an element of the array, but does not
 * count toward REDLOCK_NODES_MAX.
 *
 * Returns 0 and sets *@nodes, which the caller must free with free(), or one of these errors:
 *
 *   REDLOCK_EINVAL  The variable is not set, the file cannot be read, the text is not a list of
 *                   URLs, or the list has more than REDLOCK_NODES_MAX URLs.
 *   REDLOCK_ENOMEM  Memory could not be allocated.
 */
REDLOCK_API int redlock_nodes_read(struct redlock_nodes **nodes, const char *path,
				   struct redlock_error *error);

/**
 * Parses a list of node URLs from a string.
 *
 * @text has the same format as REDLOCK_NODES, for example "redis://a,redis://b". The result and the
 * errors are those of redlock_nodes_read(), and REDLOCK_EINVAL if @text is NULL.
 */
REDLOCK_API int redlock_nodes_parse(struct redlock_nodes **nodes, const char *text,
				    struct redlock_error *error);

#ifdef __cplusplus
}
#endif
#endif
