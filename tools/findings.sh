# shellcheck shell=bash
# Part of ./dev: fetches the program of a finding into build/findings, and installs nothing on the system.

# unpack_with_libraries FOLDER PACKAGE: from Debian unstable. The records of dpkg let `plumbline export` name the versions.
unpack_with_libraries() {
  local root=$1 cache=build/findings/apt deb
  rm -f $cache/archives/*.deb
  mkdir -p $cache/archives/partial "$root/var/lib/dpkg/info"
  fetch_from_debian $cache deb unstable -o Dir::State::status=/dev/null -o Debug::NoLocking=1 \
    install --download-only --no-install-recommends "$2" || refuse "cannot fetch $2 from Debian unstable"
  for deb in "$cache"/archives/*.deb; do
    dpkg-deb -X "$deb" "$root" | sed 's/^\.//' >"$root/var/lib/dpkg/info/$(dpkg-deb -f "$deb" Package).list"
    { dpkg-deb -f "$deb" Package Version && echo; } >>"$root/var/lib/dpkg/status"
  done
  # Some packages leave the links with their sonames to this command.
  [ ! -d "$root/usr/lib/x86_64-linux-gnu" ] || /sbin/ldconfig -n "$root/usr/lib/x86_64-linux-gnu"
}

# add_launcher FOLDER PROGRAM: FOLDER/path gets a script that starts it with the C library of FOLDER.
add_launcher() {
  local libraries=$1/usr/lib/x86_64-linux-gnu launcher=$1/path/${2##*/}
  printf '#!/bin/sh\nexec %q --library-path %q %q "$@"\n' "$libraries/ld-linux-x86-64.so.2" "$libraries" "$1/$2" >"$launcher"
  chmod +x "$launcher" "$1/$2"
}

# fetch_program FOLDER SOURCE PACKAGE VERSION [WORD...]: a row of examples/findings/programs.txt.
fetch_program() {
  local folder=$1 package=$3 version=$4 program found
  case $2 in
    conda) create_from_conda "$folder/conda" "$package=$version" && ln -s "$folder/$5" "$folder/path" ;;
    npm) need_node && npm install --prefix "$folder" --no-audit --no-fund "$package@$version" "${@:5}" >&2 ;;
    debian) unpack_with_libraries "$folder" "$package"
      for program in "${@:5}"; do add_launcher "$folder" "$program"; done
      found=$(grep -A1 -x "Package: $package" "$folder/var/lib/dpkg/status" | sed -En 's/^Version: ([0-9]+:)?//p')
      [[ $found == ${version}[-+]* ]] || echo "note: Debian unstable now has $package $found, and the finding is about $version" >&2 ;;
  esac || refuse "cannot fetch $package $version"
}

# in_findings FOLDER COMMAND...: replaces the shell by the command, in examples/findings and with the programs of FOLDER.
in_findings() {
  exec env -C examples/findings -u PYTHONPATH -u JOBS -u RC_PARAMS PATH="$1/path:$PATH_FOR_PROGRAMS" NODE_PATH="$1/node_modules" "${@:2}"
}

# prepare_finding FOLDER NAME: a finding in a library has a script `prepare`, which compiles our program into $FETCHED/path.
prepare_finding() {
  local record=$1/prepared-$2 sources
  [ -e "examples/findings/$2/prepare" ] || return 0
  sources=$(find "examples/findings/$2" -type f ! -name README.md ! -name run.json -exec sha256sum {} + | sort)
  [[ ! -f $record || $(<"$record") != "$sources" ]] || return 0
  rm -f "$record"
  (FETCHED=$1 in_findings "$1" "$2/prepare") </dev/null >&2 || refuse "examples/findings/$2/prepare has failed"
  echo "$sources" >"$record"
}

# run_finding NAME [COMMAND...]: the command runs in examples/findings, and is the replay by default.
run_finding() {
  [ -f "examples/findings/${1:-}/run.json" ] || refuse "name a folder of examples/findings: ./dev finding git-reftable"
  local folder=$PWD/build/findings/${1%%-*} rows row
  rows=$(grep "^${1%%-*} " examples/findings/programs.txt)
  # The record has the path, because the programs do not work in another place.
  if [[ ! -f $folder/fetched || $(<"$folder/fetched") != "$folder $rows" ]]; then
    rm -rf "$folder" && mkdir -p "$folder/path"
    while read -ra row; do fetch_program "$folder" "${row[@]:1}" </dev/null; done <<<"$rows"
    echo "$folder $rows" >"$folder/fetched"
  fi
  prepare_finding "$folder" "$1"
  [ $# -gt 1 ] || set -- "$1" plumbline replay "$1/run.json"
  if [[ -z ${PLUMBLINE:-} && " ${*:2} " =~ \ (plumbline|servers/search)\  ]]; then
    build_to_run plumbline
    export PLUMBLINE=$PWD/$PROGRAMS/plumbline
  fi
  [ "$2" != plumbline ] || set -- "$1" "$PLUMBLINE" "${@:3}"
  in_findings "$folder" "${@:2}"
}
