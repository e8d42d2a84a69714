#!/bin/sh
# Makes the class path and the archive of classes for java.sh. examples/programs/README.md says how to list the classes.
set -eu
export LC_ALL=C

mkdir jars
cp lib/*.jar jars
rm -f jars/logback* jars/*native* # The simple logger starts much sooner, and only TLS and Netty need native code.
touch -d 2026-01-01T00:00Z jars/*.jar # An archive records the times of its jars. In a run, all files have this time.
printf '%s\n' jars/*.jar | paste -sd: >classpath

gzip -dc classes.gz >class-list
sh ./java.sh -Xshare:dump -Xlog:disable -XX:SharedClassListFile=class-list
