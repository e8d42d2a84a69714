#!/bin/sh
# Starts a JVM with the flags of docs/programs/speed.md. The archive of classes records the paths of the jars, so they
# are relative, and the property `data` names the node's disk.
data=$PWD
cd "${0%/*}" || exit
exec java -Xmx256m -XX:+UseSerialGC -XX:-UsePerfData -XX:SharedArchiveFile=classes.jsa -Xverify:none \
    -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=5 -XX:CICompilerCount=1 -XX:-UseDynamicNumberOfCompilerThreads \
    -Ddata="$data" -Djava.library.path=native -Djava.net.preferIPv4Stack=true \
    -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp "$(cat classpath)" "$@"
