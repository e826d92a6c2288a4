# shellcheck shell=sh source=/dev/null
# A workload and a check of one's own, on the Redis of redis.sh: each ticket is sold once, for good.

. "$HERE/redis.sh"

generate() { /usr/bin/python3 "$HERE/tickets.py" generate; }
generate_final() { echo '{"function": "buyers"}'; }
client() { exec /usr/bin/python3 "$HERE/tickets.py" client; }
check() { /usr/bin/python3 "$HERE/tickets.py" check; }
