# shellcheck shell=bash
# tools/dev/lint.sh - the usual linters, over the files that are newer than the linting. Sourced after
# common.sh and apt.sh.

# The last commit before the linting began. Its files change when their behaviour does, not to
# please a linter.
lint_since=92ccdcd

# Variables of files that are sourced together look unassigned, or unused, in each of them.
lint_sourced=SC2034,SC2154

# A workflow's key "on" is not meant as a truth value.
lint_yaml='{extends: default, rules: {document-start: disable, line-length: {max: 100},
  truthy: {check-keys: false}}}'

# The files of that commit, under their present names. Renames are followed commit by commit, because a
# single diff does not recognise a file that has both moved and changed a lot since then.
lint_exempt_files()
{
	{
		git ls-tree -r --name-only "$lint_since"
		git log --reverse --topo-order --format= --name-status --find-renames --diff-filter=R "$lint_since.."
		git diff --name-status --find-renames --diff-filter=R HEAD
	} | awk -F '\t' '
		NF == 1 { exempt[$1] }
		NF == 3 && $2 in exempt { delete exempt[$2]; exempt[$3] }
		END { for (file in exempt) print file }'
}

# lint_files PATTERN... - files added since then that match one of git's patterns.
lint_files()
{
	local file
	git ls-files --cached --others --exclude-standard -- "$@" | sort -u |
		comm -23 - <(lint_exempt_files | sort) | while read -r file; do
		[ ! -e "$file" ] || printf '%s\n' "$file"
	done
}

# lint_with NAME COMMAND... - run it over the files that are read; there may be none.
lint_with()
{
	local name=$1 files
	shift
	mapfile -t files
	if [ ${#files[@]} = 0 ]; then
		echo "$name: no new files"
		return 0
	fi
	echo "$name: ${#files[@]} files"
	"$@" "${files[@]}"
}

# Each Go module as a whole.
lint_go()
{
	local folder bad=0
	while read -r folder; do
		echo "go vet: $folder"
		(cd "$folder" && go vet -tags etcd ./... && [ -z "$(gofmt -l . | tee -a /dev/stderr)" ]) || bad=1
	done < <(git ls-files --cached --others --exclude-standard '*go.mod' | xargs dirname)
	return $bad
}

# NODE_PATH lets a Node.js that is not Debian's find the modules of Debian's eslint.
lint_js()
{
	NODE_PATH=/usr/share/nodejs eslint --format unix "$@"
}

# lint_lua FILE... - a part uses the variables of the script that includes it. So the files are checked
# only for syntax and layout, and the expanded scripts for everything else.
lint_lua()
{
	luacheck --quiet --codes "$@" --only '[06]..' &&
		rm -rf build/lua && mkdir -p build/lua &&
		tools/generate/generate_scripts.py --expand build/lua &&
		luacheck --quiet --codes --no-max-line-length build/lua
}

# lint_c FILE... - findings in headers count unless the header is exempt.
lint_c()
{
	local headers files database=build/lint bad=0
	install_missing && wasm_prepare || return 1
	# Nothing is compiled there. With these options, it has a command for every native file.
	configure $database -Dbindings=enabled -Dload_openssl=true &&
		ninja -C $database build.ninja test/soak/round.h >/dev/null || return 1
	headers=$(lint_files '*.h' '*.hpp' | sed 's,.*/,,; s,\.,\\.,' | paste -sd '|')
	local tidy=(xargs -r -P "$(nproc)" -I{} clang-tidy --quiet --extra-arg=-fno-caret-diagnostics
		"--header-filter=/($headers)$" {})
	files=$(printf '%s\n' "$@")
	sed '\,^lib/wasm/,d' <<<"$files" | "${tidy[@]}" -p $database || bad=1
	ln -sfn "$(realpath "$hiredis_home/1.2.0/src")" $database/hiredis
	sed '\,^lib/wasm/,!d' <<<"$files" |
		"${tidy[@]}" -- --config lib/wasm/clang.cfg -isystem $database || bad=1
	return $bad
}

lint_obstacle()
{
	if ! git cat-file -e "$lint_since^{commit}" 2>/dev/null; then
		echo "the history of this checkout does not reach back to $lint_since"
	fi
}

# False if one of the linters has found something; all of them are run.
lint()
{
	local wanted bad=0
	mapfile -t wanted < <(missing_programs shellcheck=shellcheck flake8=flake8 mypy=mypy node=nodejs \
		yamllint=yamllint eslint=eslint clang-tidy=clang-tidy luacheck=lua-check)
	install_packages "${wanted[@]}"
	{
		lint_files '*.sh'
		lint_files | xargs -r grep -d skip -lE -m 1 '^#!.*\b(ba)?sh$' || true
	} | sort -u | lint_with shellcheck \
		shellcheck --external-sources --source-path SCRIPTDIR --exclude "$lint_sourced" || bad=1
	lint_files '*.py' | lint_with flake8 flake8 --max-line-length 100 || bad=1
	lint_files '*.py' ':!test/*' ':!*/test_*' ':!*/tests/*' | lint_with mypy mypy --strict --ignore-missing-imports || bad=1
	lint_files '*.js' '*.mjs' | lint_with eslint lint_js || bad=1
	lint_files 'lib/*.lua' | lint_with luacheck lint_lua || bad=1
	lint_files '*.c' '*.cc' '*.cpp' | lint_with clang-tidy lint_c || bad=1
	lint_files '.github/*.yml' | lint_with yamllint yamllint --strict --config-data "$lint_yaml" || bad=1
	if have actionlint; then # Debian does not have it.
		lint_files '.github/workflows/*.yml' | lint_with actionlint actionlint || bad=1
	fi
	if have go; then
		lint_go || bad=1
	fi
	return $bad
}

lint_verb()
{
	local obstacle
	obstacle=$(lint_obstacle)
	[ -z "$obstacle" ] || die "$obstacle"
	lint
}
