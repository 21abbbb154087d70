/* tls_rig.h - the rig of the live tests, with a TLS port at each server and certificates made for
 * the run. */
#ifndef REDLOCK_TEST_TLS_RIG_H
#define REDLOCK_TEST_TLS_RIG_H

#include "rig.h"

/* The path of a file that make_certs.sh has made: "ca.crt". */
const char *tls_file(const char *name);

/* rig_open() with servers that show the certificate @cert; rig.urls lead to their TLS ports on
 * localhost, and clients trust the CA. @more: lines for the configuration of the servers, or NULL.
 */
void tls_open(size_t count, const char *cert, const char *more);
/* Let the URLs lead there by the name or address @host. */
void tls_use_host(const char *host);

unsigned tls_port(size_t node);

/* Open rig.client; its first node must be refused with @words, and not be locked. */
void tls_expect_refused(const char *words);

/* Fixture: certificates, made by the first test for all of the program. The test calls tls_open().
 */
void tls_certs(void);

#endif
