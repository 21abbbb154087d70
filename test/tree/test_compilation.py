"""The headers and the library compile under conditions that the build does not cover."""

import pathlib
import re
import subprocess

import pytest

import project
from project import ROOT

WARNINGS = ["-Wall", "-Wextra", "-Wconversion", "-Wshadow", "-Werror"]
C_HEADERS = sorted(ROOT.glob("include/redlock/*.h"))
CPP_HEADERS = sorted(ROOT.glob("include/redlock/*.hpp"))


def check_syntax(language, sources, *flags):
    if not project.compiler(language):
        pytest.skip("there is no C++ compiler")
    command = [*project.compiler(language), "-fsyntax-only", *flags, f"-I{ROOT}/include"]
    subprocess.run([*command, *sources], check=True)


def grep(pattern, files):
    return [
        f"{path.relative_to(ROOT)}: {match[0]}" for path in ROOT.glob(files)
        for match in re.finditer(pattern, path.read_text(encoding="utf-8"), re.MULTILINE)
    ]


def write(name, *lines):
    path = pathlib.Path(name)
    path.parent.mkdir(exist_ok=True)
    path.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    return path


# ---- The public headers --------------------------------------------------------------------------


def check_headers(language, headers, *flags):
    """Compiles each header alone, and included twice."""
    sources = [
        write(f"{header.stem}.{language}", *[f"#include <redlock/{header.name}>"] * 2)
        for header in headers
    ]
    check_syntax(language, sources, "-pedantic-errors", "-Wundef", *WARNINGS, *flags)


def test_each_c_header_is_c99():
    check_headers("c", C_HEADERS, "-std=c99", "-Wstrict-prototypes")


def test_each_header_is_cpp11():
    check_headers("cpp", C_HEADERS, "-std=c++11")
    check_headers("cpp", CPP_HEADERS, "-std=c++11", "-Weffc++")


@pytest.mark.parametrize("standard", ["c++14", "c++17", "c++20"])
def test_each_cpp_header_compiles_in_a_later_standard(standard):
    """A header that comes directly after the include guard of another is compiled there with
    nothing before it. It needs no run of its own, which would parse the standard library again."""
    after_guard = re.compile(r"^#define REDLOCK_\w+_HPP\s+#include <redlock/(.*)>", re.MULTILINE)
    covered = after_guard.findall("".join(path.read_text(encoding="utf-8") for path in CPP_HEADERS))
    others = [header for header in CPP_HEADERS if header.name not in covered]
    check_headers("cpp", others, f"-std={standard}", "-Weffc++")


# ---- Without assertions --------------------------------------------------------------------------


def test_the_core_compiles_cleanly_without_assertions():
    sources = ROOT.glob("lib/core/**/*.c")
    check_syntax("c", sources, "-std=gnu11", "-DNDEBUG", f"-I{ROOT}/lib", *WARNINGS)


def test_no_assertion_has_a_side_effect():
    assert not grep(r"assert\(.*(\+\+|--|[^=!<>\n]=[^=\n])", "lib/**/*.c")


# ---- macOS and FreeBSD ---------------------------------------------------------------------------
# This system's headers stand in for theirs, with the known differences added. That does not replace
# a build with the real headers.


def change(header, *after, before=()):
    """Puts lines around a header of the system."""
    write(header, *before, f"#include_next <{header}>", *after)


def hidden(*names):
    """Lines that hide functions, constants and macros that macOS does not have."""
    return "\n".join(f"#undef {name}\n#define {name} not_on_macos" for name in names)


SOCKETS = [hidden("SOCK_CLOEXEC", "SOCK_NONBLOCK"), "#define SO_NOSIGPIPE 0x1022"]
HAVE_TLS = subprocess.run(["pkg-config", "--exists", "openssl"], check=False).returncode == 0
TLS_SOURCES = sorted(ROOT.glob("lib/system/tls*.c"))
OPENSSL_LOADER = ROOT / "lib/system/openssl.c"


@pytest.fixture
def foreign_flags(place):
    """Writes the changed headers, and returns the flags for compiling with them."""
    change("semaphore.h", hidden("sem_timedwait", "sem_init"))
    change("signal.h", hidden("sigtimedwait"))
    change("string.h", hidden("explicit_bzero", "memrchr", "strchrnul"))
    change("unistd.h", hidden("pipe2"))
    change("poll.h", hidden("ppoll"))
    change("pthread.h", hidden("pthread_condattr_setclock", "pthread_mutex_timedlock"))
    for header in "sys/epoll.h", "sys/eventfd.h", "sys/prctl.h", "sys/timerfd.h":
        write(header, "#error not on macOS")
    change("sys/socket.h", *SOCKETS)
    change("netinet/tcp.h", "#undef TCP_KEEPIDLE", "#undef TCP_USER_TIMEOUT",
           "#define TCP_KEEPALIVE 0x10")
    change("time.h", "#undef CLOCK_BOOTTIME")
    change("sys/mman.h", "#undef MADV_WIPEONFORK")
    # On FreeBSD, this header includes neither <sys/socket.h> nor <netinet/in.h>.
    write("arpa/inet.h", "#define INET6_ADDRSTRLEN 46", "int inet_pton(int, const char *, void *);",
          "const char *inet_ntop(int, const void *, char *, unsigned);")
    # On macOS, <stdlib.h> includes <sys/wait.h>, which uses this tag.
    change("stdlib.h", "union wait;")
    # The timestamps in struct stat have other names. Our <fcntl.h> defines that struct too.
    times = "st_atim", "st_mtim", "st_ctim"
    rename = [f'#pragma push_macro("{t}")\n#undef {t}\n#define {t} {t}espec' for t in times]
    for header in "sys/stat.h", "fcntl.h":
        change(header, *(f'#pragma pop_macro("{t}")' for t in times), before=rename)
    # libuv selects its own headers by these macros, and must still get those for Linux.
    change("uv.h", "#undef __linux__", "#define __APPLE__ 1",
           before=["#undef __APPLE__", "#define __linux__ 1"])

    flags = ["-std=gnu11", "-Werror=implicit-function-declaration", "-U__linux__", "-D__APPLE__"]
    query = ["pkg-config", "--cflags", "hiredis", "libuv"]
    if HAVE_TLS:
        flags.append("-DRLK_HAVE_TLS")
        query.append("openssl")
    return [*flags, f"-I{place}", *subprocess.check_output(query).split(), f"-I{ROOT}/lib"]


def test_no_source_asks_for_strict_posix():
    """On macOS and FreeBSD, that would hide the names that are not in the standard."""
    assert not grep(r"^# *define +_(POSIX_C|XOPEN)_SOURCE", "lib/**/*.[ch]")


def test_the_library_compiles_with_foreign_headers(foreign_flags):
    excluded = {*ROOT.glob("lib/wasm/**/*.c"), *TLS_SOURCES, OPENSSL_LOADER}
    sources = sorted(set(ROOT.glob("lib/**/*.c")) - excluded)
    check_syntax("c", [*sources, ROOT / "examples/threads.c"], *foreign_flags)


@pytest.mark.skipif(not HAVE_TLS, reason="the headers of OpenSSL are not installed")
def test_tls_compiles_with_foreign_headers(foreign_flags):
    check_syntax("c", TLS_SOURCES, *foreign_flags)
    check_syntax("c", [*TLS_SOURCES, OPENSSL_LOADER], *foreign_flags, "-DRLK_LOAD_OPENSSL")


def test_sockets_compile_without_msg_nosignal(foreign_flags):
    """Before macOS 11, SO_NOSIGPIPE is all that prevents the signal."""
    change("sys/socket.h", *SOCKETS, "#undef MSG_NOSIGNAL")
    check_syntax("c", [ROOT / "lib/system/socket.c"], *foreign_flags)
