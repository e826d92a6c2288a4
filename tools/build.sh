# Part of ./dev: configures and builds a preset of CMakePresets.json.

# Checkouts in different folders share ccache's objects.
export CCACHE_BASEDIR=${CCACHE_BASEDIR:-$PWD} CCACHE_NOHASHDIR=${CCACHE_NOHASHDIR:-1}

# Whether these targets include plumbd, which contains the web console.
needs_npm() {
  local target
  for target in "${@:-all}"; do
    case "$target" in plumbline | plumbctl | *_headers) ;; *) return 0 ;; esac
  done
  return 1
}

# configure PRESET COMPILER: only when the settings have changed. Ninja runs CMake when one of its files has.
configure() {
  local options=("-DCMAKE_CXX_COMPILER=$2" -DCMAKE_LINKER_TYPE=MOLD) linking="-Wl,--as-needed ${LDFLAGS:-}"
  if [ "$IN_USE" = conda ]; then
    options+=("-DCMAKE_PROJECT_INCLUDE=$PWD/cmake/conda.cmake")
  else
    # Other compilers may know warnings that this code has not met.
    case "$(g++ -dumpversion) $2" in 16*" g++" | 16*" $CLANGXX") options+=(-DPLUMBLINE_WERROR=ON) ;; esac
  fi
  # mold 2.40 cannot read the script through which GCC 16 links libatomic, and nothing here needs that library.
  case "$2" in
    g++ | *-g++) linking+=" -fno-link-libatomic" options+=(-DCMAKE_{MODULE,SHARED}_LINKER_FLAGS=-fno-link-libatomic) ;;
  esac
  options+=("-DCMAKE_EXE_LINKER_FLAGS=$linking")
  local stamp="build/$1/configured" settings="$PWD ${options[*]} $(<CMakePresets.json)"
  [[ -f build/$1/build.ninja && -f $stamp && $(<"$stamp") == "$settings" ]] && return
  # Without --fresh, CMake forgets the preset's variables when the compiler changes.
  rm -f "$stamp" && cmake --fresh --preset "$1" "${options[@]}" && echo "$settings" >"$stamp"
}

# With huge pages and this allocator, clang needs about a tenth less time. That of conda-forge would crash CMake.
run_ninja() {
  local allocator=(GLIBC_TUNABLES=glibc.malloc.hugetlb=1)
  [ "$IN_USE" = conda ] || allocator=(LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always)
  env "${allocator[@]}" NINJA_STATUS='[%f/%t] ' ninja -j "$JOBS" "$@"
}

# choose_compiler PRESET: sets `compiler`, and installs what it needs for this preset.
choose_compiler() {
  case "$1" in
    portable) use_conda ;;
    asan | fuzz | tsan | coverage | training | tuned | mutants | clang) need_apt "the preset $1" ;;
    *) use_toolchain ;;
  esac
  if [ "$IN_USE" = conda ]; then compiler=$CXX && return; fi
  compiler=$CLANGXX
  case "$1" in
    asan | fuzz | tsan) install_missing "clang-$LLVM" "libclang-rt-$LLVM-dev" ;;
    coverage | training | tuned) install_missing "clang-$LLVM" "libclang-rt-$LLVM-dev" "llvm-$LLVM" ;;
    clang) install_missing "clang-$LLVM" ;;
    debug) compiler=g++ ;; # so that CI parses the changed files with it
    mutants) install_missing "clang-$LLVM" "python3-clang-$LLVM" ;;
    *) # A checkout remembers it, because another compiler repeats the whole build.
      [ -z "${CXX:-}" ] || { mkdir -p build && echo "$CXX" >build/compiler; }
      compiler=$(cat build/compiler 2>/dev/null || echo g++) ;;
  esac
}

# build PRESET [TARGET...]: prints nothing when there is nothing to build.
build() {
  local preset=$1 log="build/$1.log" compiler
  shift
  choose_compiler "$preset"
  if needs_npm "$@"; then need_node; fi
  local what=${*:-all}
  [ $# -le 3 ] || what="$# targets"
  mkdir -p build
  {
    # Two Ninjas in one folder would overwrite each other's objects.
    flock -n 9 || flock -w 2 9 || { echo "waiting for another ./dev that builds $preset" >&2 && flock 9; }
    : >"$log"
    [ ! -f "build/$preset/configured" ] || "${PYTHON[@]}" tools/outdated.py "build/$preset"
    { configure "$preset" "$compiler" && run_ninja -C "build/$preset" "$@"; } </dev/null 2>&1 |
      tools/progress "building $what ($preset)" "$log" && return
  } 9>>"$log"
  grep -E -m8 -A8 'error|Error|FAILED' "$log" >&2 || tail -40 "$log" >&2
  echo "the build failed; all of its output is in $log" >&2
  exit 2
}

# build_to_run TARGET...: sets PROGRAMS to their folder. Until a checkout has a program of the release build, it gets
# those of the quick build.
build_to_run() {
  local preset=quick
  if compgen -G 'build/release/bin/plumb*' >/dev/null; then preset=release; fi
  build $preset "$@"
  PROGRAMS=build/$preset/bin PATH=$PATH_FOR_PROGRAMS
}

# Makes build/tuned/bin/plumbd, which is optimised as a whole with a profile of all five stores. The profile comes from
# the workloads of the testbed, so that the benchmarks measure a load that it was not trained on.
build_tuned() {
  local counts=$PWD/build/training/counts
  build release plumbline
  build training plumbd
  if [ ! build/tuned/profile -nt build/training/bin/plumbd ]; then
    rm -rf "$counts" build/tuned # Ninja does not know that the objects depend on the profile
    mkdir -p "$counts" build/tuned
    # With %c, the counts also survive a kill. It excludes profiles of values, which the presets turn off.
    LLVM_PROFILE_FILE=$counts/%p%c.profraw build/release/bin/plumbline real tools/training --seed 1 \
      --plumbd build/training/bin/plumbd --out "$counts/runs" >&2
    "llvm-profdata-$LLVM" merge -o build/tuned/profile "$counts"/*.profraw
  fi
  build tuned plumbd plumbctl
}

# Makes the system's RocksDB again, in build/rocksdb-tsan/lib. ThreadSanitizer must see its atomic operations: they
# order the accesses to each object of ours that RocksDB hands from one thread to another.
build_rocksdb_for_tsan() {
  local folder=build/rocksdb-tsan version
  need_apt "RocksDB for ThreadSanitizer"
  install_missing dpkg-dev liblz4-dev "clang-$LLVM" "libclang-rt-$LLVM-dev"
  version=$(dpkg-query -W -f='${source:Upstream-Version}' librocksdb-dev)
  if [ ! -d "$folder/rocksdb-$version" ]; then
    rm -rf "$folder"
    fetch_from_debian "$folder" deb-src "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" source rocksdb
  fi
  { cmake -G Ninja -S "$folder/rocksdb-$version" -B "$folder/lib" "-DCMAKE_CXX_COMPILER=$CLANGXX" \
    -DCMAKE_BUILD_TYPE=Release "-DCMAKE_CXX_FLAGS_RELEASE=-DNDEBUG -w -fsanitize=thread" -DCMAKE_UNITY_BUILD_BATCH_SIZE=40 \
    -D{CMAKE_UNITY_BUILD,PORTABLE,USE_RTTI,WITH_LZ4}=ON -DWITH_{GFLAGS,LIBURING}=OFF &&
    run_ninja -C "$folder/lib" rocksdb-shared; } 2>&1 | tools/progress "building RocksDB (tsan)" "$folder.log" ||
    refuse "the build of RocksDB failed; its output is in $folder.log"
}
