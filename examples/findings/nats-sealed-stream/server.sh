# shellcheck shell=sh source=/dev/null
# Five subjects each get a message, and are purged. Then the stream is sealed, again and again.

. "$HERE/../servers/purges.sh"

generate() {
  for n in 1 2 3 4 5; do
    printf '{"function": "%s", "key": "s.%s", "arguments": [%s]}\n' publish $n $n purge $n 0
  done
  yes '{"function": "seal"}'
}
