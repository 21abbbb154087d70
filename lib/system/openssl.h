/* openssl.h - OpenSSL, either linked or, with RLK_LOAD_OPENSSL, loaded when a node first needs it.
 *
 * A loaded OpenSSL may be 1.1.1, 3 or 4, whichever version the headers had. So use none of its
 * structs and inline functions. A function must be in both lists below, or that build fails.
 *
 * Almost any function of OpenSSL may take a global lock, so call it inside a gate of fork_gate.h.
 */
#ifndef RLK_SYSTEM_OPENSSL_H
#define RLK_SYSTEM_OPENSSL_H

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdbool.h>

#define RLK_HOST_CHECK_FLAGS X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS

#ifndef RLK_LOAD_OPENSSL

static inline bool rlk_openssl_load(char *why, size_t size)
{
	(void)why, (void)size;
	return true;
}

#else

_Static_assert(sizeof(long) == 8, "SSL_CTX_set_options() takes a long in 1.1, and 64 bits in 3");

/* Returns false if there is no usable OpenSSL, with installation advice in @why. Thread-safe. */
bool rlk_openssl_load(char *why, size_t size);

/* clang-format off */
#define RLK_OPENSSL_CALLS(X) \
	X(ASN1_STRING_get0_data) X(ASN1_STRING_length) X(BIO_clear_flags) X(BIO_free) \
	X(BIO_get_data) X(BIO_meth_free) X(BIO_meth_new) X(BIO_meth_set_ctrl) \
	X(BIO_meth_set_read) X(BIO_meth_set_write) X(BIO_new) X(BIO_new_mem_buf) X(BIO_set_data) \
	X(BIO_set_flags) X(BIO_set_init) X(ERR_clear_error) X(ERR_peek_error) \
	X(ERR_peek_last_error) X(ERR_reason_error_string) X(EVP_PKEY_free) X(GENERAL_NAMES_free) \
	X(GENERAL_NAME_get0_value) X(OPENSSL_init_ssl) X(OPENSSL_sk_num) X(OPENSSL_sk_value) \
	X(OPENSSL_thread_stop) \
	X(PEM_read_bio_PrivateKey) X(PEM_read_bio_X509_AUX) X(SSL_CTX_check_private_key) \
	X(SSL_CTX_ctrl) X(SSL_CTX_free) X(SSL_CTX_get_cert_store) X(SSL_CTX_new) \
	X(SSL_CTX_set_client_cert_cb) X(SSL_CTX_set_default_verify_paths) X(SSL_CTX_set_options) \
	X(SSL_CTX_set_verify) X(SSL_CTX_use_PrivateKey) X(SSL_CTX_use_certificate) X(SSL_ctrl) \
	X(SSL_free) X(SSL_get0_param) X(SSL_get_error) X(SSL_get_ex_data) \
	X(SSL_get_ex_data_X509_STORE_CTX_idx) X(SSL_has_pending) X(SSL_is_init_finished) \
	X(SSL_new) X(SSL_read) X(SSL_set_bio) X(SSL_set_connect_state) X(SSL_set_ex_data) \
	X(SSL_write) X(TLS_client_method) X(X509_NAME_ENTRY_get_data) X(X509_NAME_get_entry) \
	X(X509_NAME_get_index_by_NID) X(X509_STORE_CTX_get0_cert) X(X509_STORE_CTX_get_error) \
	X(X509_STORE_CTX_get_ex_data) X(X509_STORE_add_cert) X(X509_STORE_set_flags) \
	X(X509_VERIFY_PARAM_set1_host) X(X509_VERIFY_PARAM_set1_ip_asc) \
	X(X509_VERIFY_PARAM_set_hostflags) X(X509_free) X(X509_get_ext_d2i) \
	X(X509_STORE_CTX_set_error) X(X509_check_host) X(X509_check_ip_asc) \
	X(X509_get_subject_name) X(X509_verify_cert_error_string)
/* clang-format on */

extern struct rlk_openssl {
#define X(name) __typeof__(name) *name##_;
	RLK_OPENSSL_CALLS(X)
#undef X
	/* 1.1.1 packs error codes differently from later versions. */
	int library_shift;
	unsigned long reason_mask;
} rlk_openssl;

#undef ERR_GET_LIB
#undef ERR_GET_REASON
#define ERR_GET_LIB(error) ((int)((error) >> rlk_openssl.library_shift & 0xff))
#define ERR_GET_REASON(error) ((int)((error)&rlk_openssl.reason_mask))

#define ASN1_STRING_get0_data rlk_openssl.ASN1_STRING_get0_data_
#define ASN1_STRING_length rlk_openssl.ASN1_STRING_length_
#define BIO_clear_flags rlk_openssl.BIO_clear_flags_
#define BIO_free rlk_openssl.BIO_free_
#define BIO_get_data rlk_openssl.BIO_get_data_
#define BIO_meth_free rlk_openssl.BIO_meth_free_
#define BIO_meth_new rlk_openssl.BIO_meth_new_
#define BIO_meth_set_ctrl rlk_openssl.BIO_meth_set_ctrl_
#define BIO_meth_set_read rlk_openssl.BIO_meth_set_read_
#define BIO_meth_set_write rlk_openssl.BIO_meth_set_write_
#define BIO_new rlk_openssl.BIO_new_
#define BIO_new_mem_buf rlk_openssl.BIO_new_mem_buf_
#define BIO_set_data rlk_openssl.BIO_set_data_
#define BIO_set_flags rlk_openssl.BIO_set_flags_
#define BIO_set_init rlk_openssl.BIO_set_init_
#define ERR_clear_error rlk_openssl.ERR_clear_error_
#define ERR_peek_error rlk_openssl.ERR_peek_error_
#define ERR_peek_last_error rlk_openssl.ERR_peek_last_error_
#define ERR_reason_error_string rlk_openssl.ERR_reason_error_string_
#define EVP_PKEY_free rlk_openssl.EVP_PKEY_free_
#define GENERAL_NAMES_free rlk_openssl.GENERAL_NAMES_free_
#define GENERAL_NAME_get0_value rlk_openssl.GENERAL_NAME_get0_value_
#define OPENSSL_init_ssl rlk_openssl.OPENSSL_init_ssl_
#define OPENSSL_sk_num rlk_openssl.OPENSSL_sk_num_
#define OPENSSL_sk_value rlk_openssl.OPENSSL_sk_value_
#define OPENSSL_thread_stop rlk_openssl.OPENSSL_thread_stop_
#define PEM_read_bio_PrivateKey rlk_openssl.PEM_read_bio_PrivateKey_
#define PEM_read_bio_X509_AUX rlk_openssl.PEM_read_bio_X509_AUX_
#define SSL_CTX_check_private_key rlk_openssl.SSL_CTX_check_private_key_
#define SSL_CTX_ctrl rlk_openssl.SSL_CTX_ctrl_
#define SSL_CTX_free rlk_openssl.SSL_CTX_free_
#define SSL_CTX_get_cert_store rlk_openssl.SSL_CTX_get_cert_store_
#define SSL_CTX_new rlk_openssl.SSL_CTX_new_
#define SSL_CTX_set_client_cert_cb rlk_openssl.SSL_CTX_set_client_cert_cb_
#define SSL_CTX_set_default_verify_paths rlk_openssl.SSL_CTX_set_default_verify_paths_
#define SSL_CTX_set_options rlk_openssl.SSL_CTX_set_options_
#define SSL_CTX_set_verify rlk_openssl.SSL_CTX_set_verify_
#define SSL_CTX_use_PrivateKey rlk_openssl.SSL_CTX_use_PrivateKey_
#define SSL_CTX_use_certificate rlk_openssl.SSL_CTX_use_certificate_
#define SSL_ctrl rlk_openssl.SSL_ctrl_
#define SSL_free rlk_openssl.SSL_free_
#define SSL_get0_param rlk_openssl.SSL_get0_param_
#define SSL_get_error rlk_openssl.SSL_get_error_
#define SSL_get_ex_data rlk_openssl.SSL_get_ex_data_
#define SSL_get_ex_data_X509_STORE_CTX_idx rlk_openssl.SSL_get_ex_data_X509_STORE_CTX_idx_
#define SSL_has_pending rlk_openssl.SSL_has_pending_
#define SSL_is_init_finished rlk_openssl.SSL_is_init_finished_
#define SSL_new rlk_openssl.SSL_new_
#define SSL_read rlk_openssl.SSL_read_
#define SSL_set_bio rlk_openssl.SSL_set_bio_
#define SSL_set_connect_state rlk_openssl.SSL_set_connect_state_
#define SSL_set_ex_data rlk_openssl.SSL_set_ex_data_
#define SSL_write rlk_openssl.SSL_write_
#define TLS_client_method rlk_openssl.TLS_client_method_
#define X509_NAME_ENTRY_get_data rlk_openssl.X509_NAME_ENTRY_get_data_
#define X509_NAME_get_entry rlk_openssl.X509_NAME_get_entry_
#define X509_NAME_get_index_by_NID rlk_openssl.X509_NAME_get_index_by_NID_
#define X509_STORE_CTX_get0_cert rlk_openssl.X509_STORE_CTX_get0_cert_
#define X509_STORE_CTX_get_error rlk_openssl.X509_STORE_CTX_get_error_
#define X509_STORE_CTX_get_ex_data rlk_openssl.X509_STORE_CTX_get_ex_data_
#define X509_STORE_CTX_set_error rlk_openssl.X509_STORE_CTX_set_error_
#define X509_STORE_add_cert rlk_openssl.X509_STORE_add_cert_
#define X509_STORE_set_flags rlk_openssl.X509_STORE_set_flags_
#define X509_VERIFY_PARAM_set1_host rlk_openssl.X509_VERIFY_PARAM_set1_host_
#define X509_VERIFY_PARAM_set1_ip_asc rlk_openssl.X509_VERIFY_PARAM_set1_ip_asc_
#define X509_VERIFY_PARAM_set_hostflags rlk_openssl.X509_VERIFY_PARAM_set_hostflags_
#define X509_check_host rlk_openssl.X509_check_host_
#define X509_check_ip_asc rlk_openssl.X509_check_ip_asc_
#define X509_free rlk_openssl.X509_free_
#define X509_get_ext_d2i rlk_openssl.X509_get_ext_d2i_
#define X509_get_subject_name rlk_openssl.X509_get_subject_name_
#define X509_verify_cert_error_string rlk_openssl.X509_verify_cert_error_string_

#endif
#endif
