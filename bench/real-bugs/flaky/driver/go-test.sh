#!/bin/sh
# Compiles the tests of one package of source/ into bin/test. usage: go-test.sh PACKAGE
set -eu
export CGO_ENABLED=0 GOWORK=off GOTOOLCHAIN=local GOFLAGS="-mod=mod -trimpath -buildvcs=false"
cd source
# A module of a larger repository points at its neighbors, which the registry has too.
sed -i '/=> \./d' go.mod
go test -c -vet=off -o ../bin/test "$1"
