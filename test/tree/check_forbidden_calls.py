#!/usr/bin/env python3
"""The library calls nothing that would disturb the program that uses it: it does not exit or start
a process, write to a stream, handle signals or sleep. Nor does it use predictable random numbers
or a clock that can be set.

usage: check_forbidden_calls.py NM LIBREDLOCK.A
"""

import re
import subprocess
import sys

FORBIDDEN = {
    "ends the process": "exit _exit _Exit quick_exit abort atexit on_exit",
    "starts a process": "fork vfork clone system popen execve execv execvp execl posix_spawn",
    "writes to a stream": "printf fprintf vprintf vfprintf dprintf vdprintf puts fputs putchar "
    "putc fputc fwrite perror psignal syslog openlog stdout stderr",
    "touches a signal": "signal sigaction sigprocmask pthread_sigmask raise kill alarm setitimer",
    "can be guessed": "rand rand_r srand random srandom drand48 lrand48 mrand48",
    "is a clock in seconds, or of a place": "time ftime gettimeofday localtime localtime_r mktime",
    "sleeps": "sleep usleep nanosleep clock_nanosleep pause select poll gethostbyname",
    "changes what is the program's": "setenv putenv unsetenv setlocale chdir umask setrlimit",
}
ALLOWED = {
    # The library's own threads take no signals, so those are blocked while it starts one.
    ("pthread_sigmask", "system_thread.c.o"),
    # fork() waits for a bounded time until those threads hold no lock.
    ("nanosleep", "system_fork_gate.c.o"),
}
FORTIFIED = re.compile(r"^__(\w+)_chk$")


def main():
    nm, archive = sys.argv[1:]
    listed = subprocess.run([nm, "-u", archive], check=True, capture_output=True, text=True).stdout
    used, member = set(), ""
    for line in listed.splitlines():
        if line.endswith(":"):
            member = line[:-1]
        elif re.match(r"\s+[Uw] ", line):
            name = line.split()[-1].partition("@")[0]
            if (name, member) not in ALLOWED:
                used.add(name)
    plain = {FORTIFIED.sub(r"\1", name) for name in used}
    faults = [
        f"{name}: {what}"
        for what, names in FORBIDDEN.items()
        for name in names.split()
        if name in plain
    ]
    print(f"{len(used)} functions of others are called")
    print("\n".join(sorted(faults)))
    sys.exit(1 if faults or not used else 0)


main()
