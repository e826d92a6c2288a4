#!/bin/sh
# sum_headers.sh COMPILER ARGS: makes a precompiled header, and writes a hash of all its headers to
# the file with the ending .sum, which ccache reads in its place.
set -eu
"$@"
previous=""
for word; do
  case $previous in
    -o) output=$word ;;
    -MF) dependencies=$word ;;
  esac
  previous=$word
done
# CMake's own header is left out, because it has the path of the checkout.
sed 's/\\$//' "$dependencies" | xargs printf '%s\n' | grep -v -e ':$' -e cmake_pch.hxx |
  xargs -d '\n' cat | sha256sum >"$output.sum"
