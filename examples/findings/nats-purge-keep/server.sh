# shellcheck shell=sh source=/dev/null
# Each subject gets two messages, and then a purge that keeps the last one.

. "$HERE/../servers/purges.sh"

generate() {
  for n in $(seq 1000); do
    printf '{"function": "%s", "key": "s.%s", "arguments": [%s]}\n' \
      publish "$n" "${n}1" publish "$n" "${n}2" purge "$n" 1
  done
}
