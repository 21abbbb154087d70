/* slow_scan.c - a library for LD_PRELOAD that imitates a process with little CPU time.
 *
 * A scan of /proc does not end while the file "starved" exists, because it finds process 1 again
 * and again. It creates the directory "scanning" to show that it has begun. While the file "slow"
 * exists, each scan takes a second longer. */
#undef _FILE_OFFSET_BITS /* Otherwise, readdir() is another name for readdir64(). */
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <sys/stat.h>
#include <unistd.h>

static void *next_entry(const char *function, DIR *dir, void *init)
{
	void *(*real)(DIR *) = (void *(*)(DIR *))dlsym(RTLD_NEXT, function);

	if (access("starved", F_OK) != 0) {
		void *entry = real(dir);

		if (entry == NULL && access("slow", F_OK) == 0) {
			(void)sleep(1);
		}
		return entry;
	}
	(void)mkdir("scanning", 0700);
	(void)usleep(10000);
	return init;
}

struct dirent *readdir(DIR *dir)
{
	static struct dirent init = {.d_name = "1"};

	return next_entry("readdir", dir, &init);
}

#ifdef __GLIBC__
struct dirent64 *readdir64(DIR *dir)
{
	static struct dirent64 init = {.d_name = "1"};

	return next_entry("readdir64", dir, &init);
}
#endif
