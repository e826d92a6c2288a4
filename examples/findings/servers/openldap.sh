# shellcheck shell=sh disable=SC2034 # Plumbline reads the settings
# OpenLDAP with node 1 as the provider, and the others as its consumers.
# SYNC is plain or delta.
# WORK is mixed for all kinds of changes, nested for the same on two levels, or deletes for adds
# that are each followed by their delete.

DEFAULT_NODES=2 FAILOVER_WITHIN=0 ANSWER_WITHIN=30
export PROVIDER="${HOSTS%% *}" SYNC="${SYNC:-plain}" WORK="${WORK:-mixed}"

configure_provider() {
  echo "overlay syncprov"
  echo "syncprov-checkpoint 1 1"
  [ "$SYNC" != delta ] || cat <<CONF
overlay accesslog
logdb cn=log
logops writes
logsuccess TRUE
CONF
}

configure_consumer() {
  echo "syncrepl rid=1 provider=ldap://$PROVIDER searchbase=o=test retry=\"1 +\""
  echo "  type=refreshAndPersist keepalive=2:2:1"
  [ "$SYNC" != delta ] || cat <<CONF
  syncdata=accesslog logbase=cn=log logfilter="(&(objectClass=auditWriteObject)(reqResult=0))"
CONF
}

configure() {
  root=$(dirname "$(command -v slapd)")/..
  cat <<CONF
include $root/etc/ldap/schema/core.schema
modulepath $root/usr/lib/ldap
moduleload back_mdb.so
moduleload syncprov.so
moduleload accesslog.so
allow update_anon
access to * by * write
sizelimit unlimited
CONF
  [ "$NODE.$SYNC" != 1.delta ] || cat <<CONF
database mdb
suffix cn=log
rootdn cn=log
directory $DATA/log
index entryCSN,objectClass,reqEnd,reqResult,reqStart,reqDN eq
overlay syncprov
syncprov-nopresent TRUE
syncprov-reloadhint TRUE
CONF
  cat <<CONF
database mdb
suffix o=test
rootdn o=test
directory $DATA/main
index objectClass,entryCSN,entryUUID eq
CONF
  if [ "$NODE" = 1 ]; then configure_provider; else configure_consumer; fi
}

setup() { mkdir main log; }

start() {
  configure >"$TMPDIR/slapd.conf"
  exec slapd -f "$TMPDIR/slapd.conf" -h "ldap://$HOST" -d sync
}

ready() { bash -c ": </dev/tcp/$HOST/389"; }
leader() { [ "$NODE" = 1 ]; }
setup_cluster() { /usr/bin/python3 "$HERE/directory.py" create; }
generate() { /usr/bin/python3 "$HERE/directory.py" generate; }
generate_final() { echo '{"function": "compare"}'; }
client() { exec /usr/bin/python3 "$HERE/directory.py" client; }
check() { /usr/bin/python3 "$HERE/directory.py" check; }
