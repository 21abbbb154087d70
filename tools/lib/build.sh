# shellcheck shell=bash
# Configures and compiles build directories.
. tools/lib/apt.sh

# Meson finds the tests by their file names, but does not notice when a file is added, or when a package
# that it has missed is installed.
unnoticed_inputs()
{
	echo {test/*,test/live/tls,python/tests{,/*},nodejs/test,bench}/*.{c,cc,py,js}
	missing_packages
}

# meson_setup DIR [OPTION...]
meson_setup()
{
	log_on_failure meson setup "$@" && unnoticed_inputs >"$1/inputs"
}

# configure DIR [OPTION...] - the options apply only to a new directory. An existing one is configured
# again if packages were installed, which can enable more targets, or if the test files have changed.
configure()
{
	if [ ! -e "$1/build.ninja" ]; then
		meson_setup "$@"
	elif [ /var/lib/dpkg/status -nt "$1/build.ninja" ] || ! unnoticed_inputs | cmp -s - "$1/inputs"; then
		meson_setup "$1" --reconfigure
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
		meson_setup build --reconfigure "${@/#/-D}"
	else
		configure build "${@/#/-D}"
	fi
}

# configure_build [OPTION=VALUE...] - configure build/ with the tests, benchmarks and examples. Only a
# task that runs the Python, Node.js or Go package passes bindings=enabled.
# shellcheck disable=SC2120 # The arguments are optional.
configure_build()
{
	if [ "$(uname -s)" != Linux ]; then
		die "the redlock command, the demo and the tests need Linux; ./dev build builds the library"
	fi
	configure_build_with {tests,bench,examples}=auto "$@"
}

# regenerate DIR - apply changes to the meson.build files.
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

# compile_tests DIR SUITE|TEST... - build only what these suites or Meson tests need.
compile_tests()
{
	local targets
	regenerate "$1" && targets=$(tools/test/needed_targets.py "$@") || return 1
	# shellcheck disable=SC2086 # One word for each target.
	compile "$1" $targets
}

# build_programs TARGET... - for a task that needs only a few programs.
build_programs()
{
	install_missing missing_program_packages
	configure_build
	compile build "$@"
}

# build_targets TARGET... - the same for a task that also needs the tools of the tests.
build_targets()
{
	install_missing
	build_programs "$@"
}
