# One node of PostgreSQL for `plumbline real --server`. It needs Debian's postgresql and
# python3-psycopg2. ISOLATION is serializable, repeatable read or read committed.
# POSTGRES_BIN names the folder of another build.

PATH=${POSTGRES_BIN:-$(ls -dv /usr/lib/postgresql/*/bin | tail -n 1)}:$PATH
AS_POSTGRES="setpriv --reuid postgres --regid postgres --clear-groups"

setup() {
  chown postgres: "$DATA"
  $AS_POSTGRES initdb --no-sync --no-locale --auth trust "$DATA"
  echo "host all all samenet trust" >>pg_hba.conf
  $AS_POSTGRES postgres --single -D "$DATA" postgres <<SQL
create table lists (key text primary key, items bigint[]);
create table accounts (id int primary key, balance int check (balance >= 0));
insert into accounts select generate_series(1, 1000), 100;
SQL
}

start() {
  exec $AS_POSTGRES postgres -D "$DATA" -h "$HOST" -k "" \
    -c deadlock_timeout=20ms -c default_transaction_isolation="${ISOLATION:-serializable}"
}

ready() { pg_isready -h "$HOST" -U postgres; }

client() { exec /usr/bin/python3 "$HERE/postgres_client.py"; }
