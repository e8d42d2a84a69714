#!/bin/sh
# Compiles one test program of source/ into bin/test. usage: cargo-test.sh FLAG..., which are those of `cargo test`
set -eu
mkdir -p bin
cd source
# Cargo would compile all development dependencies, and these tests use none.
sed -i '/^\[/h; G; /\n\[dev-dependencies/d; s/\n.*//' Cargo.toml
echo '[workspace]' >>Cargo.toml
program=$(CARGO_PROFILE_DEV_DEBUG=false CARGO_INCREMENTAL=0 cargo test --no-run --message-format json-render-diagnostics "$@" |
    sed -n 's/.*"executable":"\([^"]*\)".*/\1/p')
cp "$program" ../bin/test
