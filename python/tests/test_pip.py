#!/bin/sh
# test_pip.sh BUILD_ROOT FIRST_PORT - the Python package, installed by pip in each way that the
# documents name, and used from a folder outside the checkout.
# shellcheck disable=SC1091
. "$(dirname "$0")/../../test/support/harness.sh"

root=$(cd "$(dirname "$0")/../.." && pwd)
REDLOCK_LIBRARY=$build/lib/libredlock.so.0
PYTHONDONTWRITEBYTECODE=1
PIP_NO_INDEX=1
PIP_DISABLE_PIP_VERSION_CHECK=1
export REDLOCK_LIBRARY PYTHONDONTWRITEBYTECODE PIP_NO_INDEX PIP_DISABLE_PIP_VERSION_CHECK
unset PYTHONPATH
if ! python3 -m venv "$dir/venv" >"$dir/log"; then
	echo "skipped: python3 cannot make virtual environments" && exit 77
fi
python=$dir/venv/bin/python
cd "$dir" || exit 1
start_cluster 3

# install WORDS SOURCE - in place of what was installed before.
install()
{
	"$python" -m pip install --quiet --force-reinstall "$2"
	claim "pip installs from $1" $? -eq 0
	"$python" -c 'import redlock.asyncio'
	claim "the package from $1 is complete" $? -eq 0
}

install "a checkout" "$root"
if command -v git >/dev/null; then
	mkdir "$dir/repository"
	(cd "$root" && tar -c pyproject.toml python include) | tar -x -C "$dir/repository"
	git init --quiet "$dir/repository"
	git -C "$dir/repository" add .
	git -C "$dir/repository" -c user.name=test -c user.email=test@example.com commit --quiet -m test
	install "a git URL" "git+file://$dir/repository"
fi
# As "python -m build" does, which is not installed everywhere.
archive=$(PYTHONPATH=$root/python "$python" -c 'import build_redlock as b; print(b.build_sdist("."))')
"$python" -m pip wheel --quiet --wheel-dir "$dir/wheels" "$dir/$archive"
install "a wheel of the source archive" "$(echo "$dir"/wheels/*.whl)"

cp "$root/python/tests/test_asyncio.py" . # Beside the sources it would find these.
"$python" -X dev -W error test_asyncio.py
claim "the tests of the package pass" $? -eq 0
REDLOCK_LIBRARY=$dir/missing.so "$python" -c 'import redlock' 2>"$dir/error"
claim "a missing library is named, and what to install" \
	"$(grep -c 'missing.so: .*Install libredlock' "$dir/error")" = 1
finish
