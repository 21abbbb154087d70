/* tls_error.c - translates OpenSSL's numbers into the cause of a TLS failure.
 *
 * The reasons are noted where they arise: in the check of the certificate, and in tls.c when a call
 * of OpenSSL fails. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "../parse/url.h"
#include "../redis/tls.h"
#include "openssl.h"

/* ---- Whose certificate? ---------------------------------------------------------------------- */

static void add_name(struct rlk_tls_failure *failure, const ASN1_STRING *name)
{
	rlk_tls_failure_add_name(failure, ASN1_STRING_get0_data(name),
				 (size_t)ASN1_STRING_length(name));
}

static void add_alternative(struct rlk_tls_failure *failure, const GENERAL_NAME *name)
{
	char text[INET6_ADDRSTRLEN];
	const ASN1_STRING *value;
	int type, len;

	value = GENERAL_NAME_get0_value(name, &type);
	if (type == GEN_DNS) {
		add_name(failure, value);
	} else if (type == GEN_IPADD) {
		len = ASN1_STRING_length(value);
		if ((len == 4 || len == 16) &&
		    inet_ntop(len == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(value), text,
			      sizeof text) != NULL) {
			rlk_tls_failure_add_name(failure, text, strlen(text));
		}
	}
}

/* The common name counts only where there is no other. */
static void add_common_name(struct rlk_tls_failure *failure, X509 *cert)
{
	const X509_NAME *subject = X509_get_subject_name(cert);
	int at = X509_NAME_get_index_by_NID((X509_NAME *)subject, NID_commonName, -1);
	const ASN1_STRING *value;

	if (at >= 0) {
		value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
		add_name(failure, value);
	}
}

static void list_names(struct rlk_tls_failure *failure, X509 *cert)
{
	GENERAL_NAMES *list = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
	int i;

	for (i = 0; i < OPENSSL_sk_num((OPENSSL_STACK *)list); i++) {
		add_alternative(failure, OPENSSL_sk_value((OPENSSL_STACK *)list, i));
	}
	GENERAL_NAMES_free(list);
	if (failure->detail[0] == '\0') {
		add_common_name(failure, cert);
	}
}

/* ---- Checking a certificate ------------------------------------------------------------------ */

static enum rlk_tls_cause certificate_cause(int error)
{
	switch (error) {
	case X509_V_ERR_HOSTNAME_MISMATCH:
	case X509_V_ERR_IP_ADDRESS_MISMATCH:
		return RLK_TLS_WRONG_NAME;
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
	case X509_V_ERR_CERT_SIGNATURE_FAILURE: /* Of a CA that only has the name of ours. */
		return RLK_TLS_UNKNOWN_CA;
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
		return RLK_TLS_SELF_SIGNED;
	case X509_V_ERR_CERT_HAS_EXPIRED:
		return RLK_TLS_EXPIRED;
	case X509_V_ERR_CERT_NOT_YET_VALID:
		return RLK_TLS_NOT_YET_VALID;
	default:
		return RLK_TLS_BAD_CERTIFICATE;
	}
}

static void note_certificate_fault(struct rlk_tls_peer *peer, X509_STORE_CTX *store)
{
	struct rlk_tls_failure *failure = &peer->failure;
	int error = X509_STORE_CTX_get_error(store);

	failure->cause = (int)certificate_cause(error);
	if (failure->cause == RLK_TLS_WRONG_NAME) {
		snprintf(failure->host, sizeof failure->host, "%.*s", (int)sizeof failure->host - 1,
			 peer->hosts.dialed);
		list_names(failure, X509_STORE_CTX_get0_cert(store));
	} else {
		snprintf(failure->detail, sizeof failure->detail, "%s",
			 X509_verify_cert_error_string(error));
	}
}

/* OpenSSL cannot be told to expect either an address or a name. */
static bool is_for_other_host(X509 *cert, struct rlk_tls_hosts hosts)
{
	const int not_an_address = -2;
	char name[RLK_HOST_MAX];
	int match = 0;

	while (match != 1 && rlk_tls_next_other(&hosts, name)) {
		match = X509_check_ip_asc(cert, name, 0);
		if (match == not_an_address) {
			match = X509_check_host(cert, name, strlen(name), RLK_HOST_CHECK_FLAGS,
						NULL);
		}
	}
	return match == 1;
}

static int on_certificate(int ok, X509_STORE_CTX *store)
{
	SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
	struct rlk_tls_peer *peer = SSL_get_app_data(ssl);

	if (!ok && X509_STORE_CTX_get_error(store) == X509_V_ERR_IP_ADDRESS_MISMATCH &&
	    is_for_other_host(X509_STORE_CTX_get0_cert(store), peer->hosts)) {
		X509_STORE_CTX_set_error(store, X509_V_OK);
		return 1; /* OpenSSL goes on with its other checks. */
	}
	if (!ok && peer->failure.cause == RLK_TLS_FINE) {
		note_certificate_fault(peer, store);
	}
	return ok;
}

/* The server asks for a client certificate, and we have none that fits. */
static int on_asked(SSL *ssl, X509 **cert, EVP_PKEY **key)
{
	struct rlk_tls_peer *peer = SSL_get_app_data(ssl);

	(void)cert, (void)key;
	peer->failure.asked = true;
	return 0;
}

void rlk_tls_verify(SSL_CTX *context)
{
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER, on_certificate);
	SSL_CTX_set_client_cert_cb(context, on_asked);
}

/* ---- The end of a connection ----------------------------------------------------------------- */

static int cause_of(unsigned long error)
{
	int reason = ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0;
	int alert = reason - SSL_AD_REASON_OFFSET;

	switch (reason) {
	case SSL_R_WRONG_VERSION_NUMBER:
	case SSL_R_PACKET_LENGTH_TOO_LONG:
		return RLK_TLS_NOT_SPOKEN;
	case SSL_R_UNSUPPORTED_PROTOCOL:
		return RLK_TLS_VERSION;
	default:
		return alert >= 0 && alert <= UINT8_MAX ? RLK_TLS_ALERT + alert : RLK_TLS_OTHER;
	}
}

void rlk_tls_note_error(struct rlk_tls_peer *peer)
{
	struct rlk_tls_failure *failure = &peer->failure;
	unsigned long error = ERR_peek_error();

	if (error != 0 && failure->cause == RLK_TLS_FINE) {
		const char *reason = ERR_reason_error_string(error);

		failure->cause = cause_of(error);
		snprintf(failure->detail, sizeof failure->detail, "%s",
			 reason != NULL ? reason : "failed");
	}
	ERR_clear_error();
}
