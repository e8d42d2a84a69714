#!/bin/sh
export PATH="$OCTO_FILES/conda/bin:$PATH" HOME="$PWD" ERL_CRASH_DUMP_SECONDS=0
export RABBITMQ_CONFIG_FILE="$OCTO_FILES/rabbitmq.config" RABBITMQ_ENABLED_PLUGINS_FILE="$PWD/plugins"
export RABBITMQ_MNESIA_BASE="$PWD/data" RABBITMQ_LOG_BASE="$PWD" RABBITMQ_LOGS=-
export RABBITMQ_MAX_NUMBER_OF_PROCESSES=4096 RABBITMQ_MAX_NUMBER_OF_ATOMS=200000 ERL_MAX_ETS_TABLES=1000
export RABBITMQ_SERVER_CODE_PATH="$OCTO_FILES/modules" RABBITMQ_PLUGINS_DIR="$OCTO_FILES/plugins"
# Without this, the script stays as the parent of the VM, and hides its exit status.
export RABBITMQ_ALLOW_INPUT=1
# The wrapper in conda/bin would change to a directory outside the node's disk.
exec "$OCTO_FILES/conda/lib/rabbitmq/sbin/rabbitmq-server" -noinput -setcookie secret +S 1 +SDcpu 1 +SDio 2 +Q 1024
