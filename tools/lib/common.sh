# tools/lib/common.sh - what ./dev and .ci/run have in common. Sourced, at the project's root.

say()
{
	printf '== %s\n' "$*"
}

warn()
{
	printf '%s\n' "$*" >&2
}

die()
{
	warn "error: $*"
	exit 1
}

have()
{
	command -v "$1" >/dev/null 2>&1
}

# macOS has no nproc.
if ! have nproc; then
	nproc()
	{
		getconf _NPROCESSORS_ONLN
	}
fi

# Everything of ours in C or C++ that is, or would be, under version control.
c_files()
{
	{
		git ls-files --cached --others --exclude-standard -- '*.c' '*.h' '*.cc' 2>/dev/null | grep . ||
			find . -path './build*' -prune -o -name '*.[ch]' -print -o -name '*.cc' -print
	} | sort -u | while read -r file; do
		[ ! -e "$file" ] || echo "$file"
	done
}

# log_on_failure COMMAND... - show all of its output if it fails, and otherwise only its warnings.
log_on_failure()
{
	local log
	if ! log=$("$@" 2>&1); then
		warn "$log"
		return 1
	fi
	grep -i 'warning:' <<<"$log" >&2 || true
}

# Configure a build directory once, and again after packages have been installed: scdoc brings manual
# pages, pytest tests. Meson itself sees all other changes.
configure()
{
	local dir=$1
	shift
	if [ ! -e "$dir/build.ninja" ]; then
		log_on_failure meson setup "$dir" "$@"
	elif [ /var/lib/dpkg/status -nt "$dir/build.ninja" ]; then
		log_on_failure meson setup --reconfigure "$dir"
	fi
}

# configure_build_with OPTION=VALUE... - configure build/, and leave its other options as they are.
configure_build_with()
{
	local option differs=no
	for option in "$@"; do
		grep -qs "\"name\": \"${option%=*}\", \"value\": \"${option#*=}\"" \
			build/meson-info/intro-buildoptions.json || differs=yes
	done
	if [ -e build/build.ninja ] && [ $differs = yes ]; then
		log_on_failure meson setup --reconfigure build "${@/#/-D}"
	else
		configure build "${@/#/-D}"
	fi
}

# configure_build [OPTION=VALUE...] - configure build/ with the tests, benchmarks and examples. Only a
# task that runs the Python, Node.js or Go package passes bindings=enabled.
configure_build()
{
	if [ "$(uname -s)" != Linux ]; then
		die "the redlock command, the demo and the tests need Linux; ./dev build builds the library"
	fi
	configure_build_with {tests,bench,examples}=auto "$@"
}

# regenerate DIR - apply changes to the meson.build files, such as new tests.
regenerate()
{
	log_on_failure ninja -C "$1" build.ninja
}

# compile DIR [TARGET...] - with one line of progress, which ninja keeps up to date on a terminal.
compile()
{
	local progress="building in $1/"
	if [ -t 1 ] && [ "${TERM:-dumb}" != dumb ]; then
		regenerate "$1" && (cd "$1" && NINJA_STATUS="== ${progress//%/%%} [%f/%t] " ninja "${@:2}")
	else
		say "$progress"
		log_on_failure ninja -C "$@"
	fi
}

# build_targets TARGET... - for a task that needs only a few programs.
build_targets()
{
	install_missing
	configure_build
	compile build "$@"
}
