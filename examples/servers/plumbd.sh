# shellcheck shell=sh disable=SC2086,SC2034 # flags are several words; plumbline reads declarations
# plumbd as the manual deploys it, for the scenarios in plumbd/. It needs openssl. The nodes use
# mutual TLS, and join the cluster that `plumbd init` has made on the first one.
# STORE is a command of plumbd with its flags. With UPGRADE=yes, a node runs FORMER_PLUMBD until its
# first restart.

for n in $(seq "$(echo "$HOSTS" | wc -w)"); do peers=${peers:+$peers,}$n=n$n:7001; done
flags="$STORE --node $NODE --data $DATA/store --listen n$NODE:$PORT --peer $peers --insecure
  --peer-cert-file node.pem --peer-key-file node.key --peer-trusted-ca-file ca.pem
  --peer-client-cert-auth"
plumbd=$PLUMBLINE_BIN/plumbd
FILES_TO_DAMAGE="store/*"

if [ "${UPGRADE:-no}" = yes ]; then
  : "${FORMER_PLUMBD:?set it to the absolute path of the plumbd of the previous release}"
else
  flags="$flags --no-bootstrap"
fi

# Each host makes the same authority, from a key that protects nothing.
make_certificate() {
  printf '\060\056\002\001\000\060\005\006\003\053\145\160\004\042\004\040%032d' 0 |
    openssl pkey -inform DER -out ca.key
  openssl req -x509 -key ca.key -subj /CN=authority -out ca.pem
  openssl req -x509 -newkey ed25519 -nodes -keyout node.key -subj "/CN=n$NODE" -out node.pem \
    -CA ca.pem -CAkey ca.key -addext "subjectAltName=DNS:n$NODE,IP:$HOST"
}

setup() {
  make_certificate
  "$plumbd" --version
  [ "$NODE $NODE_RESTARTS ${UPGRADE:-no}" != "1 0 no" ] || "$plumbd" init $flags
}

start() {
  [ "$NODE_RESTARTS ${UPGRADE:-no}" != "0 yes" ] || plumbd=$FORMER_PLUMBD
  exec "$plumbd" $flags
}
