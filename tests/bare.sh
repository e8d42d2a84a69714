#!/bin/sh
# Makes a bare Debian 12 in a folder, and runs the README's two commands in a clone of the last commit there.
#
# usage: tests/bare.sh FOLDER [COMMAND]
#
# It needs root, mmdebstrap and a Debian mirror. The folder is kept: with a COMMAND, this only runs that in its clone.
set -eu
root=$(realpath -m "$1")
top=$(realpath "$(dirname "$0")/..")
if [ "$(id -u)" -ne 0 ]; then
    echo "it needs root"
    exit 77
fi

# The mounts end with the command. Of the environment, only the settings of proxies stay.
inside() (
    set -- unshare --mount sh -ec "
        mount -t proc proc \"\$0/proc\"
        mount --rbind /dev \"\$0/dev\"
        exec chroot \"\$0\" sh -ec \"cd /root/octo; \$1\"" "$root" "$1"
    for name in http_proxy https_proxy no_proxy; do
        if value=$(printenv $name); then set -- "$name=$value" "$@"; fi
    done
    exec env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"
)

if [ $# -gt 1 ]; then
    inside "$2"
    exit
fi
if [ -e "$root" ] && [ ! -e "$root.made" ]; then
    echo "$root exists, and this script has not made it" >&2
    exit 2
fi
rm -rf --one-file-system "$root"
touch "$root.made"
mmdebstrap --quiet --variant=minbase bookworm "$root"
git clone --quiet --depth 1 "file://$top" "$root/root/octo"
inside 'tools/start; tools/check --fail-on-skip'
