#!/bin/sh
# make_replaceable.sh ARCHIVE REPLACEMENTS OUTPUT: joins RocksDB's static library into one object
# file. Each function that the object file REPLACEMENTS defines again becomes a weak symbol there,
# so the linker prefers the replacement. RocksDB's own code stays callable as original_SYMBOL.
set -eu
archive=$1 replacements=$2 output=$3

aliases="" weakened=""
for symbol in $(nm --defined-only "$replacements" | sed -n 's/.* T \(_ZN7rocksdb\)/\1/p'); do
  aliases="$aliases --defsym=original_$symbol=$symbol"
  weakened="$weakened --weaken-symbol=$symbol"
done

# shellcheck disable=SC2086  # symbols have no spaces
ld -r --strip-debug --whole-archive "$archive" $aliases -o "$output.joined"
# With bytecode for link-time optimisation, the linker would ignore the changed symbols. The
# number is a priority: as with a shared library, RocksDB's globals are initialised before ours.
# shellcheck disable=SC2086
objcopy $weakened --remove-section='.gnu.lto_*' --rename-section=.init_array=.init_array.01000 \
  "$output.joined" "$output"
rm "$output.joined"
