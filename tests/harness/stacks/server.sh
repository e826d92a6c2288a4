# shellcheck shell=sh
# $SERVER is the program of faulty.c or faulty.go, and $CLIENT that of faulty.c.
# They read $BUG, $HANDLER and $VERBOSE.

# shellcheck disable=SC2034 # Plumbline reads them
START_WITHIN=3 RECOVER_WITHIN=3

start() { exec "$SERVER" serve; }
ready() { exec "$CLIENT" ready; }
client() { exec "$CLIENT" client; }
