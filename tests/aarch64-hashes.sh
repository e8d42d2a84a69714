#!/bin/sh
# Checks that an aarch64 build of octo-sim, run under qemu-user, produces the same trace hashes as
# the native build: one seed of every built-in scenario, and twenty seeds of the default swarm.
#
#   tests/aarch64-hashes.sh BUILD      (BUILD/tools/octo-sim is the native program)
#
# Needs the Debian packages clang-22, gcc-aarch64-linux-gnu, libc6-dev-arm64-cross and qemu-user, but not root.
# The arm64 libraries are downloaded from the host's APT sources and unpacked into BUILD/aarch64,
# which also holds the cross build. The host's packages and APT state are not changed.
#
# Exit status: 0 the hashes are equal; 77 a package is missing; anything else is a failure.
set -eu
libraries="liblz4-dev libsodium-dev libxxhash-dev libyaml-dev libsqlite3-dev libuv1-dev libjansson-dev
    libexpat1-dev libiberty-dev libgnutls28-dev libngtcp2-dev libngtcp2-crypto-gnutls-dev"

die() {
    echo "aarch64-hashes: $2" >&2
    exit "$1"
}

[ $# -eq 1 ] || die 2 "usage: tests/aarch64-hashes.sh BUILD"
source=$(cd "$(dirname "$0")/.." && pwd)
build=$(realpath "$1")
native=$build/tools/octo-sim
work=$build/aarch64
library_path=$work/root/usr/lib/aarch64-linux-gnu
[ -x "$native" ] || die 2 "$native does not exist: build it first"
for needed in /usr/bin/clang-22 /usr/bin/aarch64-linux-gnu-gcc /usr/aarch64-linux-gnu/include/stdio.h /usr/bin/qemu-aarch64; do
    [ -e "$needed" ] || die 77 "$needed is missing; install clang-22 gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user"
done

private_apt() {
    apt-get -qq -o Dir::State="$work/apt" -o Dir::State::status="$work/apt/status" -o Dir::Cache="$work/apt" \
        -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Sandbox::User="$(id -un)" "$@"
}

unpack_libraries() {
    rm -rf "$work"
    mkdir -p "$work/apt/lists/partial" "$work/apt/archives/partial" "$work/root"
    : >"$work/apt/status"
    # A third-party source without arm64 may fail here. The download shows whether that matters.
    private_apt update || true
    # shellcheck disable=SC2086  # a list of words
    private_apt install --download-only --no-install-recommends $libraries ||
        die 77 "cannot download for arm64: $libraries"
    rm -f "$work"/apt/archives/libc6*.deb # The cross compiler has its own C library.
    for package in "$work"/apt/archives/*.deb; do dpkg-deb --extract "$package" "$work/root"; done
    rm -rf "$work/apt"
    echo "$libraries" >"$work/unpacked"
}

configure() {
    cat >"$work/cross.ini" <<CROSS
[binaries]
c = ['clang-22', '--target=aarch64-linux-gnu']
ar = 'aarch64-linux-gnu-ar'
strip = 'aarch64-linux-gnu-strip'
pkgconfig = 'pkg-config'
[properties]
sys_root = '$work/root'
pkg_config_libdir = '$library_path/pkgconfig'
[built-in options]
c_args = ['-O1', '-isystem', '$work/root/usr/include']
c_link_args = ['-L$library_path', '-Wl,-rpath-link,$library_path']
[host_machine]
system = 'linux'
cpu_family = 'aarch64'
cpu = 'aarch64'
endian = 'little'
CROSS
    meson setup "$work/build" "$source" --cross-file "$work/cross.ini" --buildtype=plain -Dtests=false \
        -Dquic=enabled >"$work/setup.log" || die 1 "meson setup failed; see $work/setup.log"
}

# hashes COMMAND...: prints "SCENARIO SEED HASH" for each run. A run without a hash is an error.
hashes() {
    while read -r scenario seed; do
        hash=$("$@" --scenario "$scenario" --seed "$seed" --json </dev/null |
            sed -n 's/.*"hash":"\([0-9a-f]\{16\}\)".*/\1/p')
        [ -n "$hash" ] || die 1 "no trace hash from: $* --scenario $scenario --seed $seed"
        echo "$scenario $seed $hash"
    done <"$work/runs"
}

[ "$(cat "$work/unpacked" 2>/dev/null)" = "$libraries" ] || unpack_libraries
[ -f "$work/build/build.ninja" ] || configure
ninja -C "$work/build" -j "$(nproc)" tools/octo-sim >"$work/build.log" ||
    die 1 "the cross build failed; see $work/build.log"

"$native" --list-scenarios | awk '{ print $1, 1 }' >"$work/runs"
[ -s "$work/runs" ] || die 1 "$native lists no scenarios"
seq -f 'swarm %g' 2 20 >>"$work/runs"
hashes "$native" >"$work/native.hashes"
hashes qemu-aarch64 -L /usr/aarch64-linux-gnu -E LD_LIBRARY_PATH="$library_path" "$work/build/tools/octo-sim" \
    >"$work/aarch64.hashes"
diff "$work/native.hashes" "$work/aarch64.hashes" || die 1 "the trace hashes differ (<: native, >: aarch64)"
echo "$(wc -l <"$work/runs") runs have the same trace hashes on $(uname -m) and aarch64"
