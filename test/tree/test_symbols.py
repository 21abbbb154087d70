"""The library exports what the public headers declare, under the versions of the map, and no more.
The static one, which cannot hide its inner names, has none that could meet a program's own.

The library calls nothing that would disturb the program that uses it: it does not exit or start
a process, write to a stream, handle signals or sleep. Nor does it use predictable random numbers
or a clock that can be set.
"""

import re
import subprocess

from project import BUILD, LIBRARY, ROOT

ARCHIVE = BUILD / "lib/libredlock.a"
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


def declared(paths):
    names = set()
    for path in paths:
        with open(path, encoding="utf-8") as header:
            text = re.sub(r"/\*.*?\*/", "", header.read(), flags=re.DOTALL)
        for declaration in re.findall(r"^REDLOCK_API\s([^;]*);", text, re.MULTILINE):
            names.add(re.search(r"(\w+)\s*\(", declaration).group(1))
    return names


def mapped(path):
    """Names by version node, in the order of the file."""
    with open(path, encoding="utf-8") as version_map:
        text = re.sub(r"/\*.*?\*/|#.*", "", version_map.read(), flags=re.DOTALL)
    nodes = {}
    for node, body in re.findall(r"(\w[\w.]*)\s*\{(.*?)\}", text, re.DOTALL):
        entries = body.split("local:")[0].replace("global:", "")
        nodes[node] = {name.strip() for name in entries.split(";") if name.strip()}
    return nodes


def defined(*command):
    """(kind, name) of each symbol that nm tells of."""
    lines = subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()
    return [line.split()[1:] for line in lines if len(line.split()) == 3]


def exported(path):
    names = {}
    for kind, symbol in defined("nm", "-D", "--defined-only", path):
        name, _, version = symbol.partition("@")
        if kind != "A":  # Not the name of a version itself.
            names[name] = version.lstrip("@")
    return names


def test_the_headers_the_map_and_the_shared_library_have_the_same_functions():
    wanted = declared(ROOT.glob("include/redlock/*.h"))
    nodes = mapped(ROOT / "lib/redlock.map")
    found = exported(LIBRARY)
    assert found and set(found) == wanted
    assert set().union(*nodes.values()) == wanted
    for name, version in found.items():
        assert name in nodes.get(version, ()), f"it is exported under '{version}'"
        assert name.startswith("redlock_")


def test_the_static_library_has_only_names_of_ours():
    for _, name in defined("nm", "-g", "--defined-only", ARCHIVE):
        assert name.startswith(("redlock_", "rlk_"))


def test_the_library_makes_no_forbidden_call():
    listed = subprocess.check_output(["nm", "-u", ARCHIVE], text=True)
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
    assert used and not faults
