# tools/dev/common.sh - what ./dev and .ci/run have in common. Sourced, at the project's root.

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

# Configure a build directory once, and again after packages have been installed: scdoc brings manual
# pages, pytest tests. Meson itself sees all other changes.
configure()
{
	local dir=$1
	shift
	if [ ! -e "$dir/build.ninja" ]; then
		meson setup "$dir" "$@"
	elif [ /var/lib/dpkg/status -nt "$dir/build.ninja" ]; then
		meson setup --reconfigure "$dir"
	fi
}

# configure_build [disabled] - configure build/ with the tests, benchmarks, examples and bindings, or
# without them. They have to be switched off, not merely left unbuilt: meson install first builds every
# configured test.
configure_build()
{
	local state=${1:-auto} part options=() differs=no
	if [ "$state" != disabled ] && [ "$(uname -s)" != Linux ]; then
		die "the redlock command, the demo and the tests need Linux; ./dev build builds the library"
	fi
	for part in tests bench examples bindings; do
		[ $part != bindings ] || state=${1:-enabled}
		options+=("-D$part=$state")
		grep -qs "\"name\": \"$part\", \"value\": \"$state\"" build/meson-info/intro-buildoptions.json ||
			differs=yes
	done
	if [ -e build/build.ninja ] && [ $differs = yes ]; then
		meson setup --reconfigure build "${options[@]}"
	else
		configure build "${options[@]}"
	fi
}
