/* tls_error.c - why TLS failed, in words that tell what to do about it.
 *
 * The reasons are noted where they arise: in the check of the certificate, and in tls.c when a call
 * of OpenSSL fails. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "../redis/phrases.h"
#include "../redis/tls.h"
#include "../redis/url.h"
#include "../text/idna.h"
#include "fork_gate.h"
#include "openssl.h"

/* ---- Whose certificate? ---------------------------------------------------------------------- */

struct names {
	char text[96];
	size_t len;
	bool cut;
};

/* @name is the other side's, and may hold anything. */
static void add_name(struct names *names, const void *name, int len)
{
	const char *bytes = name;
	int i;

	names->cut |= len < 0 || names->len + (size_t)len + sizeof ", , ..." > sizeof names->text;
	if (names->cut) {
		return;
	}
	if (names->len > 0) {
		names->text[names->len++] = ',';
		names->text[names->len++] = ' ';
	}
	for (i = 0; i < len; i++) {
		bool plain = bytes[i] > ' ' && bytes[i] <= '~';
		names->text[names->len++] = plain ? bytes[i] : '?';
	}
}

static void add_alternative(struct names *names, const GENERAL_NAME *name)
{
	char text[INET6_ADDRSTRLEN];
	const ASN1_STRING *value;
	int type, len;

	value = GENERAL_NAME_get0_value(name, &type);
	if (type == GEN_DNS) {
		add_name(names, ASN1_STRING_get0_data(value), ASN1_STRING_length(value));
	} else if (type == GEN_IPADD) {
		len = ASN1_STRING_length(value);
		if ((len == 4 || len == 16) &&
		    inet_ntop(len == 4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(value), text,
			      sizeof text) != NULL) {
			add_name(names, text, (int)strlen(text));
		}
	}
}

/* The common name counts only where there is no other. */
static void add_common_name(struct names *names, X509 *cert)
{
	const X509_NAME *subject = X509_get_subject_name(cert);
	int at = X509_NAME_get_index_by_NID((X509_NAME *)subject, NID_commonName, -1);
	const ASN1_STRING *value;

	if (at >= 0) {
		value = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
		add_name(names, ASN1_STRING_get0_data(value), ASN1_STRING_length(value));
	}
}

static void list_names(struct names *names, X509 *cert)
{
	GENERAL_NAMES *list = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
	int i;

	for (i = 0; i < OPENSSL_sk_num((OPENSSL_STACK *)list); i++) {
		add_alternative(names, OPENSSL_sk_value((OPENSSL_STACK *)list, i));
	}
	GENERAL_NAMES_free(list);
	if (names->len == 0 && !names->cut) {
		add_common_name(names, cert);
	}
	snprintf(names->text + names->len, sizeof names->text - names->len, "%s%s",
		 names->cut && names->len > 0 ? ", " : "",
		 names->cut	   ? "..."
		 : names->len == 0 ? "no host"
				   : "");
}

/* ---- Checking a certificate ------------------------------------------------------------------ */

static void note_certificate_fault(struct rlk_tls_peer *peer, X509_STORE_CTX *store)
{
	int error = X509_STORE_CTX_get_error(store);
	const char *text = X509_verify_cert_error_string(error);
	struct names names = {.len = 0};
	char host[RLK_HOST_MAX];

	switch (error) {
	case X509_V_ERR_HOSTNAME_MISMATCH:
	case X509_V_ERR_IP_ADDRESS_MISMATCH:
		list_names(&names, X509_STORE_CTX_get0_cert(store));
		(void)rlk_idna(peer->host, host, sizeof host); /* tls.c has done it, too. */
		rlk_node_error_set(&peer->fault, REDLOCK_NODE_ERROR_CERT_NAME,
				   RLK_PHRASE_CERT_NAME " %s, not %.64s", names.text, host);
		break;
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
	case X509_V_ERR_CERT_SIGNATURE_FAILURE: /* Of a CA that only has the name of ours. */
		rlk_node_error_set(&peer->fault, REDLOCK_NODE_ERROR_CERT_AUTHORITY,
				   "certificate is from an " RLK_PHRASE_UNKNOWN_CA
				   " (%s): see tls_ca_file",
				   text);
		break;
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
		rlk_node_error_set(&peer->fault, REDLOCK_NODE_ERROR_CERT_AUTHORITY,
				   "certificate is " RLK_PHRASE_SELF_SIGNED
				   ", and not in tls_ca_file");
		break;
	case X509_V_ERR_CERT_HAS_EXPIRED:
		rlk_node_error_set(&peer->fault, REDLOCK_NODE_ERROR_CERT_EXPIRED, "%s", text);
		break;
	case X509_V_ERR_CERT_NOT_YET_VALID:
		rlk_node_error_set(&peer->fault, REDLOCK_NODE_ERROR_CERT_NOT_YET, "%s", text);
		break;
	default:
		rlk_node_error_set(&peer->fault, rlk_node_error_classify(text),
				   "certificate refused: %s", text);
		break;
	}
}

static int on_certificate(int ok, X509_STORE_CTX *store)
{
	SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
	struct rlk_tls_peer *peer = SSL_get_app_data(ssl);

	if (!ok && peer->fault.code == REDLOCK_NODE_ERROR_NONE) {
		note_certificate_fault(peer, store);
	}
	return ok;
}

/* The server asks for a client certificate, and we have none that fits. */
static int on_asked(SSL *ssl, X509 **cert, EVP_PKEY **key)
{
	struct rlk_tls_peer *peer = SSL_get_app_data(ssl);

	(void)cert, (void)key;
	peer->asked = true;
	return 0;
}

void rlk_tls_verify(SSL_CTX *context)
{
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER, on_certificate);
	SSL_CTX_set_client_cert_cb(context, on_asked);
}

/* ---- The end of a connection ----------------------------------------------------------------- */

static const char *in_words(unsigned long error, enum redlock_node_error *code)
{
	const char *reason = ERR_reason_error_string(error);

	switch (ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0) {
	case SSL_R_WRONG_VERSION_NUMBER:
	case SSL_R_PACKET_LENGTH_TOO_LONG:
		*code = REDLOCK_NODE_ERROR_NO_TLS;
		return RLK_PHRASE_NO_TLS;
	case SSL_R_UNSUPPORTED_PROTOCOL:
	case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
		*code = REDLOCK_NODE_ERROR_TLS_VERSION;
		return "the server has " RLK_PHRASE_TLS_VERSION " or newer";
	case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
	case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
	case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
	case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
	case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
	case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
		*code = REDLOCK_NODE_ERROR_CLIENT_CERT;
		return "the server does not accept the client " RLK_PHRASE_CLIENT_CERT;
	default:
		*code = reason == NULL ? REDLOCK_NODE_ERROR_OTHER : rlk_node_error_classify(reason);
		return reason == NULL ? "failed" : reason;
	}
}

bool rlk_tls_explain(const struct rlk_tls_peer *peer, const redisAsyncContext *ac, bool logged_in,
		     struct rlk_node_error *why)
{
	enum redlock_node_error code = peer->fault.code;
	const char *words = NULL;

	if (peer->host == NULL) {
		return false;
	}
	if (code != REDLOCK_NODE_ERROR_NONE) {
		words = peer->fault.text;
	} else if (!logged_in && peer->asked) {
		code = REDLOCK_NODE_ERROR_CLIENT_CERT;
		words = "the server asks for a client " RLK_PHRASE_CLIENT_CERT;
	} else if (peer->error != 0) {
		rlk_fork_gate_enter(RLK_GATE_BRIEF);
		words = in_words(peer->error, &code);
		rlk_fork_gate_leave(RLK_GATE_BRIEF);
	} else if (!peer->shaken) {
		words = ac->c.errstr;
		code = rlk_node_error_classify(words);
	}
	if (words != NULL) {
		rlk_node_error_set(why, code, "%s: %s", logged_in ? "connection lost" : "TLS",
				   words);
	}
	return words != NULL;
}
