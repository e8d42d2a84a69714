#!/bin/sh
# Starts the server with the arguments FOLDER ADDRESS. It ignores a flush interval of 2s or less, and then takes 5s.
exec "$OCTO_FILES/bin/victoria-metrics" -storageDataPath="$1" -httpListenAddr="$2" -retentionPeriod=1y \
    -inmemoryDataFlushInterval=2100ms -memory.allowedBytes=64MiB -fs.disableMmap="$DISABLE_MMAP"
