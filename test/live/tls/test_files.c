/* test_files.c - the files of the options: named when they cannot be used, and not looked at when
 * no node needs them. */
#include "tls_rig.h"

#include <redlock/blocking.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define MISSING ": No such file or directory"
#define NO_CERT ": no PEM certificate in it"
#define NOT_ITS_KEY "tls_key_file: not the key of tls_cert_file"
/* No user is asked for a passphrase, least of all at the terminal. */
#define ENCRYPTED "tls_key_file: encrypted with a passphrase, which is not supported"
#define LARGE ": larger than 16 MiB"
#define BOTH "tls_cert_file, tls_key_file: one needs the other"

static const struct {
	const char *ca, *cert, *key, *words;
} rows[] = {
	{"missing.crt", NULL, NULL, "tls_ca_file" MISSING},
	{"", NULL, NULL, "tls_ca_file" MISSING},
	{"garbage.pem", NULL, NULL, "tls_ca_file" NO_CERT},
	{"leaf.key", NULL, NULL, "tls_ca_file" NO_CERT},
	{"/", NULL, NULL, "tls_ca_file" NO_CERT},
	{"/dev/zero", NULL, NULL, "tls_ca_file" LARGE},
	{"large.pem", NULL, NULL, "tls_ca_file" LARGE},
	{"ca.crt", "large.pem", "client.key", "tls_cert_file" LARGE},
	{"ca.crt", "client.crt", "large.pem", "tls_key_file" LARGE},
	{"pipe", NULL, NULL, "tls_ca_file" NO_CERT}, /* It has no writer. */
	{"cut.pem", NULL, NULL, "tls_ca_file: a certificate in it is damaged or incomplete"},
	{"ca.crt", "missing.crt", "client.key", "tls_cert_file" MISSING},
	{"ca.crt", "garbage.pem", "client.key", "tls_cert_file" NO_CERT},
	{"ca.crt", "client.crt", "missing.key", "tls_key_file" MISSING},
	{"ca.crt", "client.crt", "client.crt", "tls_key_file: no PEM private key in it"},
	{"ca.crt", "client.crt", "another.key", NOT_ITS_KEY},
	{"ca.crt", "client.crt", "rsa.key", NOT_ITS_KEY},
	{"ca.crt", "client.crt", "encrypted.key", ENCRYPTED},
	{"ca.crt", "client.crt", "encrypted8.key", ENCRYPTED},
	{"ca.crt", "client.crt", NULL, BOTH},
	{"ca.crt", NULL, "client.key", BOTH},
};

/* "" and "/" are as they stand. */
static const char *path_of(const char *name)
{
	return name && name[0] && name[0] != '/' ? tls_file(name) : name;
}

static void in_folder(const char *script)
{
	char command[1024];

	(void)snprintf(command, sizeof command, "cd '%s' && { %s; } >>log 2>&1", tls_file(""),
		       script);
	ck_assert_msg(system(command) == 0, "failed: %s", script);
}

RIG_TEST(a_file_that_cannot_be_used_is_named, tls_certs)
{
	const char *urls[] = {"rediss://localhost:1"}; /* Opening a client asks no server. */
	struct redlock_error error = {0};

	tls_open(0, "server", NULL);
	in_folder("cp ca.crt large.pem && truncate -s 16777217 large.pem && mkfifo pipe && "
		  "{ cat ca.crt; head -n 3 stranger.crt; } >cut.pem");
	for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
		rig.options.tls_ca_file = path_of(rows[i].ca);
		rig.options.tls_cert_file = path_of(rows[i].cert);
		rig.options.tls_key_file = path_of(rows[i].key);
		ck_assert_int_eq(
			redlock_client_new(&rig.client, &rig.loop, urls, 1, &rig.options, &error),
			REDLOCK_EINVAL);
		ck_assert_int_eq(error.status, REDLOCK_EINVAL);
		ck_assert_str_eq(error.text, rows[i].words);
		ck_assert_ptr_null(rig.client);
		ck_assert_int_eq(
			redlock_client_new(&rig.client, &rig.loop, urls, 1, &rig.options, NULL),
			REDLOCK_EINVAL);
	}
}

RIG_TEST(every_authority_in_a_file_of_the_largest_size_counts, tls_certs)
{
	tls_open(1, "server", NULL);
	in_folder("{ cat stranger.crt; yes '# comment' | head -c 16777216; } | "
		  "head -c $((16777215 - $(wc -c <ca.crt))) >all.pem && echo >>all.pem && "
		  "cat ca.crt >>all.pem");
	rig.options.tls_ca_file = tls_file("all.pem");
	rig_connect();
	rig_expect_works();
}

/* As with the shell's <(command). */
RIG_TEST(a_file_may_be_a_pipe, tls_certs)
{
	char command[256], path[32];
	FILE *pipe;

	tls_open(1, "server", NULL);
	(void)snprintf(command, sizeof command, "sleep 0.1; cat '%s'", tls_file("ca.crt"));
	pipe = popen(command, "r");
	ck_assert_ptr_nonnull(pipe);
	(void)snprintf(path, sizeof path, "/dev/fd/%d", fileno(pipe));
	rig.options.tls_ca_file = path;
	rig_connect();
	rig_expect_works();
	ck_assert_int_eq(pclose(pipe), 0);
}

RIG_TEST(the_chain_of_a_client_certificate_is_sent_and_its_key_may_be_in_the_same_file, tls_certs)
{
	tls_open(1, "server", "tls-auth-clients yes\n");
	in_folder("openssl req -x509 -new -key another.key -subj /CN=between -CA ca.crt -CAkey "
		  "ca.key "
		  "-addext basicConstraints=critical,CA:TRUE -out between.crt && "
		  "openssl req -x509 -new -key leaf.key -subj /CN=below -CA between.crt "
		  "-CAkey another.key -out below.crt && cat below.crt leaf.key between.crt "
		  ">both.pem");
	rig.options.tls_cert_file = rig.options.tls_key_file = tls_file("both.pem");
	rig_connect();
	rig_expect_works();
}

static struct redlock_blocking *open_blocking(void)
{
	const char *url = rig.urls[0];
	struct redlock_blocking *client;

	if (redlock_blocking_open(&client, &url, 1, &rig.options, NULL) != 0) {
		_exit(2);
	}
	return client;
}

static void lock_at_exit(void)
{
	struct redlock_blocking *client = open_blocking();
	struct redlock_mutex *mutex;

	_exit(redlock_mutex_new(&mutex, client, "job", REDLOCK_TEXT, NULL) != 0 ||
	      redlock_mutex_lock(mutex, 20000, NULL) != 0 || redlock_blocking_close(client) != 0);
}

/* Handlers run in reverse order, so OpenSSL's would come first. A handshake would then crash. */
RIG_TEST(openssl_still_works_while_the_program_exits, tls_certs)
{
	pid_t child;
	int status;

	tls_open(1, "server", NULL);
	child = fork();
	if (child == 0) {
		(void)atexit(lock_at_exit);
		open_blocking();
		exit(3);
	}
	ck_assert_int_eq(waitpid(child, &status, 0), child);
	ck_assert_int_eq(status, 0);
}

RIG_TEST(files_are_not_looked_at_without_tls_nodes, tls_certs)
{
	tls_open(1, "server", NULL);
	(void)snprintf(rig.urls[0], sizeof rig.urls[0], "redis://%s", rig.servers.at[0].address);
	rig.options.tls_ca_file = tls_file("missing.crt");
	rig_connect();
	rig_expect_works();
}

RIG_TEST(an_older_caller_has_no_such_options, tls_certs)
{
	tls_open(1, "server", NULL);
	rig.options.size = offsetof(struct redlock_options, tls_ca_file);
	rig.options.tls_ca_file = tls_file("missing.crt"); /* Behind the end of its struct. */
	tls_expect_refused("certificate is from an unknown CA");
}
