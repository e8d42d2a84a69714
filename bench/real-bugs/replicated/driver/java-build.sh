#!/bin/sh
# Makes the class path and the archive of classes for java.sh. examples/programs/README.md says how to list the classes.
set -eu
export LC_ALL=C

# An archive takes only jars, and records their times. In a run, all files of a scenario have the time below.
mkdir jars
jar --create --file jars/adapter.jar --date 2026-01-01T00:00:00Z -C classes .
for jar in lib/*.jar; do
    case $jar in
    lib/log4j*) ;; # The simple logger starts much sooner.
    *) cp "$jar" jars ;;
    esac
done
touch -d 2026-01-01T00:00Z jars/*.jar
printf '%s\n' jars/*.jar | paste -sd: >classpath

gzip -dc classes.gz >class-list
sh ./java.sh -Xshare:dump -Xlog:disable -XX:SharedClassListFile=class-list
