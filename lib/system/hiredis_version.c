/* hiredis_version.c - is it the hiredis that this library was built with?
 *
 * The loader binds our calls to the first hiredis in the process. If the program, or another
 * library of its, brings one of another version, that is the wrong one: the fields of its structs
 * are in other places. That cannot be helped from here; but it can be seen before they are used,
 * and the person who reads the reason can do something about it. */
#define _GNU_SOURCE /* dladdr() */
#include "../redis/platform.h"

#include <dlfcn.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#define TEXT_OF(word) #word
#define TEXT(macro) TEXT_OF(macro)
#define VERSION TEXT(HIREDIS_MAJOR) "." TEXT(HIREDIS_MINOR) "." TEXT(HIREDIS_PATCH)

/* Where a function is that we call. */
static Dl_info place_of(void (*function)(void))
{
	Dl_info place = {0};

	(void)dladdr((void *)(uintptr_t)function, &place);
	return place;
}

/* In every version of hiredis, ac->errstr points to ac->c.errstr once the context is made. Both lie
 * within the smallest version of the struct, so they can be read safely. */
static bool has_our_layout(const redisAsyncContext *ac)
{
	return ac->errstr == ac->c.errstr;
}

bool rlk_hiredis_version_matches(const redisAsyncContext *ac, char *why, size_t size)
{
	Dl_info connects = place_of((void (*)(void))redisAsyncConnect);
	Dl_info frees = place_of((void (*)(void))redisAsyncFree);
	const char *file = connects.dli_fname != NULL ? connects.dli_fname : "the program";

	/* Without a context: is memory out, or is the function that made it from another
	 * hiredis? */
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
