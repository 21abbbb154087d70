/* standard_streams.h - keeps our file descriptors off the numbers 0, 1 and 2.
 *
 * If a standard stream is closed, the next descriptor gets its number. The program's output would
 * then go to a server, and libuv aborts when it has to close such a descriptor. The function is
 * inline because the redlock command and the benchmark use it too. */
#ifndef RLK_STANDARD_STREAMS_H
#define RLK_STANDARD_STREAMS_H

#include <fcntl.h>
#include <unistd.h>

/* Open a placeholder for each closed standard stream. Using the stream still fails, because the
 * placeholder is open in the other direction, and exec() closes it. Async-signal-safe. */
static inline void rlk_reserve_standard_streams(void)
{
	for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) {
		int fd;

		if (fcntl(stream, F_GETFD) >= 0) {
			continue;
		}
		fd = open("/dev/null", (stream == STDIN_FILENO ? O_WRONLY : O_RDONLY) | O_CLOEXEC);
		if (fd < 0) {
			fd = open("/", O_RDONLY | O_CLOEXEC); /* A chroot may have no /dev. */
		}
		if (fd > STDERR_FILENO) {
			close(fd); /* Another thread has taken the number. */
		}
	}
}

#endif
