#!/bin/sh
# Runs each argument as a command of psql on an action's target, and stops at the first error.
printf '%s\n' "$@" | "$OCTO_FILES/conda/bin/psql" -XAtq -v ON_ERROR_STOP=1 -h "$OCTO_TARGET" -U postgres
