/* tls_failure.h - why a TLS connection failed, in the same terms on all platforms. */
#ifndef RLK_REDIS_TLS_FAILURE_H
#define RLK_REDIS_TLS_FAILURE_H

#include "node_error.h"

/* The hosts of the WebAssembly module also use these numbers. */
enum rlk_tls_cause {
	RLK_TLS_FINE = 0, /* TLS has not failed, although the socket may have. */
	RLK_TLS_OTHER = 1,
	RLK_TLS_NOT_SPOKEN = 2,
	RLK_TLS_VERSION = 3,
	RLK_TLS_WRONG_NAME = 4,
	RLK_TLS_UNKNOWN_CA = 5,
	RLK_TLS_SELF_SIGNED = 6,
	RLK_TLS_EXPIRED = 7,
	RLK_TLS_NOT_YET_VALID = 8,
	RLK_TLS_BAD_CERTIFICATE = 9,
	RLK_TLS_ALERT = 0x100 /* Plus the number of the alert that the server has sent. */
};

/* What a platform knows about a closed TLS connection. It is all zeros for a plain connection. */
struct rlk_tls_failure {
	int cause;	   /* enum rlk_tls_cause */
	bool in_handshake; /* The handshake had not finished. */
	bool asked;	   /* The server asked for a client certificate, and there is none. */
	char detail[128];  /* The platform's message, or the names in the certificate. */

	/* The remaining members are set only with RLK_TLS_WRONG_NAME. */
	char host[65];	 /* The name that was expected. */
	bool lists_host; /* The certificate has that name, but in a field that does not count. */
	bool names_cut;
};

/* Add a name from the certificate, after setting failure->host. @name may contain any bytes. */
void rlk_tls_failure_add_name(struct rlk_tls_failure *failure, const void *name, size_t len);
/* Describe a @failure whose cause is not RLK_TLS_FINE. */
void rlk_node_error_of_tls(struct rlk_node_error *error, const struct rlk_tls_failure *failure);

#endif
