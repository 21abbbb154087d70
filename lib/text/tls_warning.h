/* tls_warning.h - the warning about TLS files, which the library writes and the command recognizes.
 */
#ifndef RLK_TEXT_TLS_WARNING_H
#define RLK_TEXT_TLS_WARNING_H

/* The name of an option and the reason follow. */
#define RLK_WARNING_TLS_FILES                                                                      \
	"the TLS files cannot be reloaded, so the previous ones are still used: "

#endif
