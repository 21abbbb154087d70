# tools/test/fuzz.sh - the fuzzers, for a while. Sourced after common.sh, apt.sh and other_hiredis.sh.

fuzz_dir=build-fuzz
fuzz_found=$fuzz_dir/found

# A fuzzer is killed this many seconds after its time is up. libFuzzer's own timeout does not end one
# that hangs inside a sanitizer.
fuzz_grace=120

# Lengths wrap around where size_t has 32 bits, as in the packages for Node.js and Go. So on x86-64, the
# target reply is also built for i386, as reply32-VERSION: with Debian 12's hiredis, and with theirs.
fuzz_32_hiredis=(0.14.1 1.2.0)

fuzz_targets()
{
	ls test/fuzz/corpus
	[ "$(uname -m)" != x86_64 ] || printf 'reply32-%s\n' "${fuzz_32_hiredis[@]}"
}

# Debian's clang does without its runtime; where that is depends on the version.
fuzz_runtime()
{
	local major
	if have clang && ! [ -e "$(clang -print-file-name="libclang_rt.fuzzer-$(uname -m).a")" ]; then
		major=$(clang -dumpversion)
		echo "libclang-rt-${major%%.*}-dev"
	fi
}

# What clang -m32 needs.
missing_32()
{
	[ -e /usr/lib32/crt1.o ] || echo libc6-dev-i386
	compgen -G '/usr/lib/gcc/x86_64-linux-gnu/*/32/libstdc++.a' >/dev/null ||
		echo "lib32stdc++-$(gcc -dumpversion)-dev"
}

# fuzz_build_32 TARGET - hiredis is compiled into it, so the sanitizers watch its reader, too.
fuzz_build_32()
{
	local version=${1#*-} wanted hiredis include=$fuzz_dir/$1
	hiredis=$hiredis_home/$version/src
	mapfile -t wanted < <(missing_32)
	install_packages "${wanted[@]}"
	[ -z "$(fuzz_emulator)" ] || have qemu-i386 || install_packages qemu-user
	hiredis_source "$version" || return 1
	mkdir -p "$include" "$fuzz_dir/test/fuzz"
	ln -sfn "$hiredis" "$include/hiredis"
	# The headers of Linux are the same for both processors.
	clang -m32 -g -O1 -w -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all \
		-Iinclude -Ilib -isystem "$include" -idirafter /usr/include/x86_64-linux-gnu \
		test/fuzz/fuzz_reply.c lib/redis/{decode,inbox,node_error}.c \
		"$hiredis"/{alloc,async,hiredis,net,read,sds}.c -o "$fuzz_dir/test/fuzz/fuzz_$1"
}

# What runs programs for i386, if the kernel does not. LeakSanitizer hangs in qemu.
# AddressSanitizer covers only the first 3 GB there, and aborts if qemu maps memory above them.
fuzz_emulator()
{
	/usr/lib32/libc.so.6 >/dev/null 2>&1 || echo env ASAN_OPTIONS=detect_leaks=0 qemu-i386 -R 3G
}

# fuzz_build TARGET...
fuzz_build()
{
	local wanted target programs=()
	mapfile -t wanted < <(missing_programs clang=clang)
	install_packages "${wanted[@]}"
	mapfile -t wanted < <(fuzz_runtime)
	install_packages "${wanted[@]}"
	CC=clang configure "$fuzz_dir" -Dfuzz=enabled -Dcli=disabled -Dbench=disabled \
		-Dexamples=disabled -Ddocs=disabled || return 1
	for target in "$@"; do
		case $target in
		reply32-*) fuzz_build_32 "$target" || return 1 ;;
		*) programs+=("test/fuzz/fuzz_$target") ;;
		esac
	done
	[ ${#programs[@]} = 0 ] || compile "$fuzz_dir" "${programs[@]}"
}

# fuzz_one TARGET SECONDS - false if something was found. What it learnt stays for the next time.
fuzz_one()
{
	local target=$1 seconds=$2 status=0 log=$fuzz_dir/fuzz-$1.log
	local input=${target%32-*} program=("$fuzz_dir/test/fuzz/fuzz_$1") seeds=()
	mkdir -p "$fuzz_dir/corpus/$target" "$fuzz_found"
	if [ "$input" != "$target" ]; then
		read -ra program <<<"$(fuzz_emulator) ${program[0]}"
		# In qemu, a 32-bit program may find all folders empty.
		seeds=("-seed_inputs=$(printf '%s,' "test/fuzz/corpus/$input"/*)")
	fi
	timeout --foreground --signal=KILL $((seconds + fuzz_grace)) \
		"${program[@]}" -max_total_time="$seconds" -max_len=4096 -timeout=20 \
		-dict="test/fuzz/dict/$input.dict" -artifact_prefix="$fuzz_found/$target-" \
		-print_final_stats=1 "${seeds[@]%,}" "$fuzz_dir/corpus/$target" "test/fuzz/corpus/$input" \
		>"$log" 2>&1 || status=$?
	if [ $status = 0 ]; then
		printf '%s: %s inputs, %s edges, nothing found\n' "$target" \
			"$(sed -n 's/^stat::number_of_executed_units: *//p' "$log")" \
			"$(sed -n 's/.* cov: \([0-9]*\) .*/\1/p' "$log" | tail -n 1)"
		return
	fi
	grep -m 1 -E 'does not hold|runtime error|ERROR: |CHECK failed' "$log" || tail -n 20 "$log"
	if [ $status = 137 ]; then
		printf '%s: FAILED. The fuzzer hung or was killed; see %s\n' "$target" "$log"
		return 1
	fi
	printf '%s: FOUND, and told in %s. The input is here:\n' "$target" "$log"
	sed -n 's/.*Test unit written to /	/p' "$log"
	printf '	see it again:  %s FILE\n' "${program[*]}"
	printf '	once mended:   keep it in test/fuzz/corpus/%s/\n' "$input"
	return 1
}

# fuzz_all SECONDS TARGET... - two at a time; false if one of them found something.
fuzz_all()
{
	local seconds=$1 target running=0 bad=0
	shift
	for target in "$@"; do
		if [ $running = 2 ]; then
			wait -n || bad=1
			running=1
		fi
		fuzz_one "$target" "$seconds" &
		running=$((running + 1))
	done
	while [ $running -gt 0 ]; do
		wait -n || bad=1
		running=$((running - 1))
	done
	return $bad
}

# fuzz_verb [SECONDS] [TARGET...]
fuzz_verb()
{
	local seconds=60 targets=() target
	if [[ ${1:-} =~ ^[1-9][0-9]*$ ]]; then
		seconds=$1
		shift
	fi
	targets=("$@")
	if [ ${#targets[@]} = 0 ]; then
		mapfile -t targets < <(fuzz_targets)
	fi
	for target in "${targets[@]}"; do
		fuzz_targets | grep -Fx -- "$target" >/dev/null ||
			die "there is no target '$target': $(fuzz_targets | xargs)"
	done
	install_missing
	fuzz_build "${targets[@]}"
	say "$seconds s for each of ${targets[*]}"
	fuzz_all "$seconds" "${targets[@]}"
}
