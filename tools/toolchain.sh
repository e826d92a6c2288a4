# shellcheck shell=bash
# shellcheck disable=SC2034  # the other parts of ./dev read these variables
# Part of ./dev: takes this system's compiler and the libraries of apt, or else both from conda-forge.

# The linters, the fuzzers, the sanitizers and the profiles come from this release of LLVM.
LLVM=22
CLANGXX=clang++-$LLVM

CONDA_TOOLCHAIN=$PWD/build/conda/toolchain
CHOICE=build/toolchain # the file in which a checkout remembers its toolchain
GET_CONDA="put micromamba, mamba or conda on the PATH; https://mamba.readthedocs.io shows how to install micromamba without root"
IN_USE=""
# A user's program in `sim --bin` must find the user's interpreter, and not that of the toolchain.
PATH_FOR_PROGRAMS=$PATH

find_conda() { type -P micromamba || type -P mamba || type -P conda; }

# create_from_conda FOLDER PACKAGE...: does nothing if FOLDER already has exactly these.
create_from_conda() {
  local folder=$1 log=build/conda.log conda
  shift
  mkdir -p build
  {
    flock 8
    # The record has the path, because the installed files do not work in another place.
    [[ ! -f $folder/created || $(<"$folder/created") != "$folder $*" ]] || return 0
    conda=$(find_conda) || refuse "to install ${folder#"$PWD/"} from conda-forge, $GET_CONDA"
    rm -rf "$folder"
    "$conda" create --yes --prefix "$folder" --override-channels --channel conda-forge "$@" </dev/null 2>&1 |
      tools/progress "installing ${folder#"$PWD/"} from conda-forge" "$log" ||
      { tail -20 "$log" >&2 && refuse "${conda##*/} failed; all of its output is in $log"; }
    echo "$folder $*" >"$folder/created"
  } 8>build/conda.lock
}

# install_from_conda PROGRAM PACKAGE: for what Debian lacks.
install_from_conda() {
  command -v "$1" >/dev/null || create_from_conda "$PWD/build/conda/$1" "$2"
  PATH=$PATH:$PWD/build/conda/$1/bin
}

use_conda() {
  local pinned
  getconf GNU_LIBC_VERSION &>/dev/null ||
    refuse "the compiler of conda-forge needs glibc, which this system lacks; use the dev container in .devcontainer"
  mapfile -t pinned < <(grep '^[a-z]' tools/toolchain.txt)
  [ "$HOSTTYPE" = x86_64 ] || pinned=("${pinned[@]/linux-64/linux-$HOSTTYPE}")
  create_from_conda "$CONDA_TOOLCHAIN" "${pinned[@]}"
  PATH_FOR_PROGRAMS=$PATH:$CONDA_TOOLCHAIN/bin
  export PATH=$CONDA_TOOLCHAIN/bin:$PATH CXX=$CONDA_TOOLCHAIN/bin/$HOSTTYPE-conda-linux-gnu-g++
  IN_USE=conda PYTHON=("$CONDA_TOOLCHAIN/bin/python3" -B)
}

# has_tool PROGRAM NAME VERSION: fails, with the reason in APT_PROBLEM, if the PATH has only an older one, or none.
has_tool() {
  local found=none
  if [[ $("$1" --version 2>/dev/null) =~ [\ v]([0-9]+)\.([0-9]+)\.[0-9]+ ]]; then
    found=${BASH_REMATCH[1]}.${BASH_REMATCH[2]}
    ((BASH_REMATCH[1] * 100 + BASH_REMATCH[2] < ${3%.*} * 100 + ${3#*.})) || return 0
  fi
  APT_PROBLEM="a build needs $2 $3 or later, but the PATH has $found"
  return 1
}

try_apt() { has_tool g++ GCC 16.1 && has_tool cmake CMake 4.4 && try_to_install "${PACKAGES[@]}"; }

need_node() { has_tool node Node.js 26.0 || refuse "$APT_PROBLEM; install it, or run ./dev toolchain conda"; }

# Installs the toolchain if necessary. Without a choice, apt has the first try.
use_toolchain() {
  [ -z "$IN_USE" ] || return 0
  local chosen=""
  [ ! -f $CHOICE ] || chosen=$(<$CHOICE)
  if [ "$chosen" != conda ] && try_apt; then IN_USE=apt && return; fi
  [ "$chosen" != apt ] || refuse "$APT_PROBLEM; to build without apt, run ./dev toolchain conda"
  if [ "$chosen" != conda ]; then
    find_conda >/dev/null || refuse "$APT_PROBLEM; to build with conda-forge's packages, $GET_CONDA"
    echo "$APT_PROBLEM, so this checkout uses the compiler and libraries of conda-forge" >&2
  fi
  use_conda
  echo conda >$CHOICE
}

# choose_toolchain [apt | conda]: a choice that fails leaves the former one in force.
choose_toolchain() {
  case "$*" in
    "") use_toolchain && echo "$IN_USE" && return ;;
    apt) try_apt || refuse "$APT_PROBLEM; docs/start/installing.md says what a checkout needs" ;;
    conda) use_conda ;;
    *) refuse "./dev toolchain takes apt or conda, not $*" ;;
  esac
  mkdir -p build
  echo "$1" >$CHOICE
}

# need_apt WHAT
need_apt() {
  use_toolchain
  [ "$IN_USE" = apt ] ||
    refuse "$1 needs Debian's packages, but this checkout uses conda-forge's; run ./dev toolchain apt, or use the dev container"
}
