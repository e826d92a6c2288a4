# shellcheck shell=sh
# The stores of engines.cc. $TINY_STORE is the program, and $BUG is empty for a correct one.

start() { exec "$TINY_STORE" serve "$ENGINE" "$BUG"; }
ready() { exec "$TINY_STORE" ready; }
client() { exec "$TINY_STORE" client; }
