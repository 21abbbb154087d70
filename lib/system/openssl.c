/* openssl.c - the OpenSSL of the program if it has one, else that of the system: for wheels, which
 * should not bring a copy that gets no fixes. It is never unloaded, and its names stay local. */
#include "openssl.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>

struct rlk_openssl rlk_openssl;
static char fault[160];

/* Never one without a version: macOS ends the program that loads its libssl.dylib. */
#ifdef __APPLE__
static const char *const files[] = {"libssl.3.dylib", "libssl.1.1.dylib"};
#else
static const char *const files[] = {"libssl.so.3", "libssl.so.1.1"};
#endif

/* dlsym() looks into what @library needs, too: so libcrypto is the one that belongs to it. */
static bool take(void *library)
{
	unsigned long (*version)(void) = NULL;
	bool all = true;

	if (library != NULL) {
		*(void **)&version = dlsym(library, "OpenSSL_version_num");
	}
	if (version == NULL || version() < 0x1010100fUL) {
		return false;
	}
	rlk_openssl.old = version() < 0x30000000UL;
#define X(name) all &= (*(void **)&rlk_openssl.name##_ = dlsym(library, #name)) != NULL;
	RLK_OPENSSL_CALLS(X)
#undef X
	return all;
}

static void load(void)
{
	int i;

	for (i = 0; i < 4; i++) {
		if (take(dlopen(files[i % 2], RTLD_NOW | RTLD_LOCAL | (i < 2 ? RTLD_NOLOAD : 0)))) {
			return;
		}
	}
	snprintf(fault, sizeof fault,
		 "TLS (rediss://) needs OpenSSL 1.1.1 or 3: install the package that has %s",
		 files[0]);
}

bool rlk_openssl_load(char *why, size_t size)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, load);
	snprintf(why, size, "%s", fault);
	return fault[0] == '\0';
}

#define SYSTEM_ERROR 0x80000000UL

int rlk_openssl_library(unsigned long error)
{
	if (rlk_openssl.old) {
		return (int)(error >> 24 & 0xff);
	}
	return (error & SYSTEM_ERROR) != 0 ? ERR_LIB_SYS : (int)(error >> 23 & 0xff);
}

int rlk_openssl_reason(unsigned long error)
{
	if (rlk_openssl.old) {
		return (int)(error & 0xfff);
	}
	return (int)(error & ((error & SYSTEM_ERROR) != 0 ? SYSTEM_ERROR - 1 : 0x7fffff));
}
