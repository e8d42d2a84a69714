#!/bin/sh
exec java -Xint -Xmx64m -XX:+UseSerialGC -XX:-UsePerfData -cp "$OCTO_FILES/classes:$OCTO_FILES/lib/*" Adapter
