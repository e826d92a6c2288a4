#!/bin/sh
# ZooKeeper must start again once it has acknowledged a write.
set -e
cd "$DATA"
start() {
  java -Xmx64m -XX:TieredStopAtLevel=1 -XX:-UsePerfData -Dzookeeper.admin.enableServer=false \
    -Dzookeeper.preAllocSize=64 -Dorg.slf4j.simpleLogger.defaultLogLevel=error \
    -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \
    org.apache.zookeeper.server.ZooKeeperServerMain 2181 . &
  until ready 2>/dev/null; do kill -0 $! 2>&- && sleep 0.5 || exit 1; done
  trap 'kill -9 $!' EXIT
}
ready() { bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; grep -q Mode: <&3'; }
create() { /usr/bin/python3 -c 'from kazoo.client import KazooClient as C
client = C("127.0.0.1"); client.start(); print("created", client.create("/key"))'; }
setup() { :; }
work() { start && if [ "$CONTROL" ]; then sync -f .; fi && create; }
check() { if grep -q created; then start; fi; }
"$1"
