"""The files of the source tree."""

import subprocess


def tracked(root):
    """The files that git tracks or does not ignore. Without git, all files of the source tree."""
    command = ["git", "-C", root, "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    try:
        listed = subprocess.run(command, check=True, capture_output=True).stdout
    except (OSError, subprocess.CalledProcessError):
        listed = b""
    # Git also lists nothing for a tarball that is unpacked in an ignored directory of a checkout.
    if not listed:
        tops = [top for top in root.iterdir() if not top.name.startswith(("build", ".git"))]
        return sorted({path for top in tops for path in [top, *top.rglob("*")]})
    return sorted({root / name for name in listed.decode().split("\0") if name})
