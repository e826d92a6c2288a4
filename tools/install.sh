# Part of ./dev: installs Debian packages. A|B means the first of these packages that the system has.

as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi; }

declare -A INSTALLED=()

# One query for all packages, because each query reads the whole database.
read_installed() {
  local status package
  while read -r status package; do
    if [ "$status" = installed ]; then INSTALLED[$package]=yes; fi
  done < <(dpkg-query -W -f='${db:Status-Status} ${Package}\n' ${@//|/ } 2>/dev/null)
}

is_installed() { [ -n "${INSTALLED[$1]:-}" ]; }

# apt-cache also succeeds, without output, for a name that other packages only mention.
is_offered() { [ -n "$(apt-cache show "$1" 2>/dev/null)" ]; }

# first_that CONDITION A|B: prints the first of them for which it holds, or fails.
first_that() {
  local package
  for package in ${2//|/ }; do
    if "$1" "$package"; then echo "$package" && return; fi
  done
  return 1
}

# run_apt LABEL ARGS
run_apt() {
  mkdir -p build
  as_root env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 "${@:2}" </dev/null 3>&1 2>&1 |
    tools/progress "$1" build/apt.log && return
  tail -20 build/apt.log >&2
  echo "apt-get $2 failed; all of its output is in build/apt.log. To build without apt, run ./dev toolchain conda" >&2
  exit 2
}

# try_to_install PACKAGE...: fails, with the reason in APT_PROBLEM, if apt cannot serve on this system. A failure of
# apt-get itself may be temporary, and ends ./dev.
try_to_install() {
  local missing=() wanted=() names
  read_installed "$@"
  for names in "$@"; do first_that is_installed "$names" >/dev/null || missing+=("$names"); done
  [ ${#missing[@]} = 0 ] && return
  command -v apt-get >/dev/null || { APT_PROBLEM="this system has no apt-get" && return 1; }
  APT_PROBLEM="apt needs root to install the missing packages"
  [ "$(id -u)" = 0 ] || command -v sudo >/dev/null || return 1
  echo "missing packages: ${missing[*]//|/ or }" >&2
  # sudo asks for the password now, before the line of progress can overwrite its prompt.
  as_root true || return 1
  run_apt "reading the lists of packages" update
  for names in "${missing[@]}"; do
    wanted+=("$(first_that is_offered "$names")") || { APT_PROBLEM="apt offers no ${names//|/ or }" && return 1; }
  done
  run_apt installing install -y -o APT::Status-Fd=3 "${wanted[@]}"
  read_installed "$@"
}

install_missing() { try_to_install "$@" || refuse "$APT_PROBLEM; this command needs: ${*//|/ or }"; }

# install_program PROGRAM PACKAGE: unless the program is on the PATH, as with conda-forge's toolchain.
install_program() {
  command -v "$1" >/dev/null || try_to_install "$2" || refuse "$APT_PROBLEM; install $2, or run ./dev toolchain conda"
}

# fetch_from_debian FOLDER deb|deb-src SUITE ARGS of apt-get: from this system's mirror. Nothing is installed.
fetch_from_debian() {
  local folder=$PWD/$1 mirror
  # shellcheck disable=SC2016
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  [ -n "$mirror" ] || { echo "apt knows no mirror of Debian; run apt-get update" >&2 && return 1; }
  mkdir -p "$folder/lists/partial"
  echo "$2 $mirror $3 main" >"$folder/sources.list"
  local apt=(apt-get -qq -o "Dir::Etc::SourceList=$folder/sources.list" -o Dir::Etc::SourceParts=-
    -o "Dir::State::Lists=$folder/lists" -o "Dir::Cache=$folder" -o "APT::Sandbox::User=$(id -un)")
  (cd "$folder" && "${apt[@]}" update && "${apt[@]}" "${@:4}") >&2
}

# unpack_from_unstable PACKAGE: into build/unstable/PACKAGE.
unpack_from_unstable() {
  [ ! -d "build/unstable/$1" ] || return 0
  fetch_from_debian build/unstable deb unstable download "$1/unstable" &&
    dpkg-deb -x "build/unstable/$1"_*.deb "build/unstable/$1"
}
