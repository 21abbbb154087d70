/* hiredis_version.c - checks that the loaded hiredis matches the one this library was built with.
 *
 * The loader binds our calls to the first hiredis in the process. If the program or one of its
 * libraries brings another version, the structs have a different layout. We cannot prevent that,
 * but we can detect it before using the structs, and report how to fix it. */
#define _GNU_SOURCE /* dladdr() */
#include "../redis/platform.h"

#include <dlfcn.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#define TEXT_OF(word) #word
#define TEXT(macro) TEXT_OF(macro)
#define VERSION TEXT(HIREDIS_MAJOR) "." TEXT(HIREDIS_MINOR) "." TEXT(HIREDIS_PATCH)

/* Returns the shared object that defines @function. */
static Dl_info object_of(void (*function)(void))
{
	Dl_info info = {0};

	(void)dladdr((void *)(uintptr_t)function, &info);
	return info;
}

/* In every version of hiredis, ac->errstr points to ac->c.errstr in a new context. Both lie within
 * the smallest version of the struct, so they can be read safely. */
static bool has_our_layout(const redisAsyncContext *ac)
{
	return ac->errstr == ac->c.errstr;
}

bool rlk_hiredis_version_matches(const redisAsyncContext *ac, char *why, size_t size)
{
	Dl_info connects = object_of((void (*)(void))redisAsyncConnect);
	Dl_info frees = object_of((void (*)(void))redisAsyncFree);
	const char *file = connects.dli_fname != NULL ? connects.dli_fname : "the program";

	/* A NULL context means either that memory ran out, or that the connect function belongs to
	 * another hiredis. */
	if (ac == NULL ? connects.dli_fbase == frees.dli_fbase : has_our_layout(ac)) {
		return true;
	}
	file = strrchr(file, '/') != NULL ? strrchr(file, '/') + 1 : file;
	snprintf(why, size,
		 "libredlock needs hiredis " VERSION ", but the program has another one, in %.40s: "
		 "link it to " VERSION ", or build libredlock with -Dprivate_hiredis=true",
		 file);
	return false;
}
