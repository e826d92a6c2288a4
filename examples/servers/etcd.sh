# etcd for `plumbline real --server`. It needs Debian's etcd-server and curl.

start() {
  for host in $HOSTS; do members=${members:+$members,}$host=http://$host:2380; done
  exec etcd --name "$HOST" --data-dir "$DATA/etcd" --initial-cluster "$members" \
    --listen-client-urls "http://$HOST:2379" --advertise-client-urls "http://$HOST:2379" \
    --listen-peer-urls "http://$HOST:2380" --initial-advertise-peer-urls "http://$HOST:2380"
}

get() { curl --noproxy '*' -fs "http://$HOST:2379/$1"; }

ready() { get health; }

leader() { get metrics | grep -q '^etcd_server_is_leader 1'; }

client() { exec /usr/bin/python3 "$HERE/etcd_client.py"; }
