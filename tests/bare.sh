#!/bin/sh
# Makes a bare Debian 12 in a folder, and runs the README's two commands in a clone of the last commit there.
#
# usage: tests/bare.sh FOLDER [COMMAND]
#
# Debian lacks GCC 16 and Python 3.15, so the folder gets those of this computer, and nothing else of it.
#
# It needs root, mmdebstrap and a Debian mirror. The folder is kept: with a COMMAND, this only runs that in its clone.
set -eu
root=$(realpath -m "$1")
top=$(realpath "$(dirname "$0")/..")
if [ "$(id -u)" -ne 0 ]; then
    echo "it needs root"
    exit 77
fi

gcc_prefix=$(realpath "$(gcc -print-search-dirs | sed -n 's/^install: //p')../../../..")
python_prefix=$(realpath "$(python3 -c 'import sys; print(sys.base_prefix)')")
if [ "$gcc_prefix" = /usr ] || [ "$python_prefix" = /usr ]; then
    echo "it needs a GCC and a Python in folders of their own"
    exit 77
fi

# The mounts end with the command. Of the environment, only the settings of proxies and pip's certificates stay.
inside() (
    set -- unshare --mount sh -ec "
        mount -t proc proc \"\$0/proc\"
        mount --rbind /dev \"\$0/dev\"
        for prefix in \"\$1\" \"\$2\"; do mount --bind -o ro,X-mount.mkdir \"\$prefix\" \"\$0\$prefix\"; done
        exec chroot \"\$0\" sh -ec \"cd; cd octo; \$3\"" "$root" "$gcc_prefix" "$python_prefix" "$1"
    [ -z "${PIP_CERT:-}" ] || set -- PIP_CERT=/etc/pip.pem "$@"
    for name in http_proxy https_proxy no_proxy; do
        if value=$(printenv $name); then set -- "$name=$value" "$@"; fi
    done
    exec env -i HOME=/root PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"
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
[ -z "${PIP_CERT:-}" ] || cp "$PIP_CERT" "$root/etc/pip.pem"
ln -s "$python_prefix/bin/python3" "$root/usr/local/bin"
for name in cc gcc c++ g++ gcc-ar; do # Each is in that folder, or is a script that starts a program there.
    program=$(realpath "$(command -v $name)")
    case $program in
    "$gcc_prefix"/*) ln -s "$program" "$root/usr/local/bin/$name" ;;
    *) cp "$program" "$root/usr/local/bin/$name" ;;
    esac
done
echo "$gcc_prefix/lib" >"$root/etc/ld.so.conf.d/00-gcc.conf"
git clone --quiet --depth 1 "file://$top" "$root/root/octo"
inside 'ldconfig; tools/start; tools/check --fail-on-skip'
