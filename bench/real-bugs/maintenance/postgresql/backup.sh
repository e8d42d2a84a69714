#!/bin/sh
# Takes a base backup and restores it. Values are unique, so a row that is the same before and after must be in it.
set -e
PATH=$OCTO_FILES/conda/bin:$PATH
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
rows='SELECT key, value FROM registers'

sh "$OCTO_FILES/sql.sh" "$rows" >before
pg_basebackup -h "$OCTO_TARGET" -U postgres --checkpoint=fast --no-sync -D data
sh "$OCTO_FILES/sql.sh" "$rows" >after

if ! echo "COPY ($rows) TO '$folder/restored' (DELIMITER '|')" |
    postgres --single -D data -c fsync=off -c exit_on_error=on postgres >/dev/null; then
    echo "octo: violated backup the backup cannot be restored"
    exit 1
fi
missing=$(grep -Fxf before after | grep -Fxvf restored | head -n 5 | xargs)
if [ -n "$missing" ]; then
    echo "octo: violated backup the backup lacks rows; $missing"
    exit 1
fi
