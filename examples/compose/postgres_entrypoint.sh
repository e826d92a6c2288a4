#!/bin/sh
# Starts PostgreSQL in its image. The first start creates a cluster that trusts each client.
set -eu

# A loss of power may interrupt initdb. Only then is it safe to clear the folder.
unfinished=$PGDATA.unfinished
if [ -e "$unfinished" ] || [ -z "$(ls -A "$PGDATA")" ]; then
  touch "$unfinished"
  sync
  find "$PGDATA" -mindepth 1 -delete
  initdb --no-sync --no-locale --no-instructions --encoding UTF8 --auth trust --wal-segsize 1
  echo "host all all all trust" >>"$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
  sync
  rm "$unfinished"
  sync
fi

# PostgreSQL refuses a lock file that a loss of power has left empty.
rm -f "$PGDATA/postmaster.pid" /run/postgresql/.s.PGSQL.*.lock
exec "$@"
