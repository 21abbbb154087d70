#!/usr/bin/env bash
# Follow the README in minimal Debian systems: one for its installation, and one for its two commands.
set -euo pipefail
. tools/lib/clean_root.sh

# follow NAME TEXT CHECK - in a new system, run the README's shell block that contains the text, and
# then the check.
follow()
{
	local root=$package_work/$1 block services
	block=$(PYTHONPATH=test/support python3 -Bc \
		"import manual; print(manual.block('README.md', 'sh', containing='$2'))")
	clean_unpack "$package_work/system.tar" "$root"
	source_tree "$root/opt" "$package_name"
	services=$(enabled_services "$root")
	logged "$1" "following the README: $1" clean_run "$root" env -C "/opt/$package_name" \
		bash -exc "${block//sudo /}"$'\n'"$3"
	diff <(echo "$services") <(enabled_services "$root") || die "the README enables a service"
}

enabled_services()
{
	find "$1/etc" -path '*.wants/*.service' | sort
}

[ "$(id -u)" = 0 ] || skip "creating a Debian system needs root"
package_start readme
logged system "creating a minimal Debian" mmdebstrap --variant=minbase --skip=cleanup/apt/lists \
	--aptopt='APT::Get::Assume-Yes "true"' bookworm "$package_work/system.tar" "$(package_site)"
follow install 'meson install' '/usr/local/bin/redlock --version; pkg-config --libs redlock libuv'
follow commands './dev demo' :
