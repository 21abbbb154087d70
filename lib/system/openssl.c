/* openssl.c - binds to the OpenSSL that the process has already loaded, or else to the system's.
 *
 * This is for Python's wheels, which should not contain a copy that gets no security fixes. The
 * library is never unloaded, and its symbols stay local. */
#include "openssl.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>

#define VERSION_1_1_1 0x1010100fUL
#define VERSION_3 0x30000000UL

struct rlk_openssl rlk_openssl;
static bool loaded;

/* Every name has a version, because macOS aborts a program that loads its libssl.dylib. */
#ifdef __APPLE__
static const char *const names[] = {"libssl.3.dylib", "libssl.4.dylib", "libssl.1.1.dylib"};
#else
static const char *const names[] = {"libssl.so.3", "libssl.so.4", "libssl.so.1.1"};
#endif

/* dlsym() also searches the dependencies of @library, so libcrypto is the matching one. */
static bool bind_functions(void *library)
{
	unsigned long (*version)(void) = NULL;
	bool all = true;

	if (library != NULL) {
		*(void **)&version = dlsym(library, "OpenSSL_version_num");
	}
	if (version == NULL || version() < VERSION_1_1_1) {
		return false;
	}
	rlk_openssl.library_shift = version() < VERSION_3 ? 24 : 23;
	rlk_openssl.reason_mask = version() < VERSION_3 ? 0xfff : 0x7fffff;
#define X(name) all &= (*(void **)&rlk_openssl.name##_ = dlsym(library, #name)) != NULL;
	RLK_OPENSSL_CALLS(X)
#undef X
	return all;
}

static bool try_names(int flags)
{
	size_t i;

	for (i = 0; i < sizeof names / sizeof *names; i++) {
		if (bind_functions(dlopen(names[i], RTLD_NOW | RTLD_LOCAL | flags))) {
			return true;
		}
	}
	return false;
}

static void load(void)
{
	loaded = try_names(RTLD_NOLOAD) || try_names(0);
}

bool rlk_openssl_load(char *why, size_t size)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, load);
	if (!loaded) {
		snprintf(why, size,
			 "TLS (rediss://) needs OpenSSL 1.1.1 or 3: install the package that has "
			 "%s, such as libssl3 or openssl-libs (OpenSSL 4 also works)",
			 names[0]);
	}
	return loaded;
}
