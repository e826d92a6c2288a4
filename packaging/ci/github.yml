# Runs the regressions and 10,000 new seeds of each commit in four shards, and joins the results.
name: plumbline
on: [push, pull_request]

env:
  # Put the URL of Plumbline's archive between the quotes. The repository's variable overrides it, but a pull request
  # from a fork gets no variables.
  # Without a URL, the folder packages/ must have the Debian packages, or the image must have libplumbline-dev.
  PLUMBLINE_ARCHIVE: ${{ vars.PLUMBLINE_ARCHIVE || '' }}
  PROGRAM: build/lock-service
  SEEDS: 10000

jobs:
  seeds:
    runs-on: ubuntu-latest
    container:
      image: debian:forky
      # Only `sim --bin` needs this: Docker's default profile keeps addresses random.
      options: --security-opt seccomp=unconfined
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    env:
      PLUMBLINE_SHARD: ${{ matrix.shard }}/4
      OUT: out/shard-${{ matrix.shard }}
    steps:
      - uses: actions/checkout@v5
      - run: if [ -n "$PLUMBLINE_ARCHIVE" ]; then apt-get update && apt-get install -y --no-install-recommends ca-certificates cmake curl g++ make && curl -fsSL "$PLUMBLINE_ARCHIVE" | tar -xz -C /usr/local --strip-components=1; fi
      - run: if [ -d packages ]; then apt-get update && apt-get install -y ./packages/*.deb; fi
      - run: command -v cmake || { apt-get update && apt-get install -y --no-install-recommends cmake g++ make; }
      - run: cmake -B build -DCMAKE_BUILD_TYPE=Release && cmake --build build
      - run: $PROGRAM sim scenarios --regressions regressions --seeds "$SEEDS" --seed-base "$GITHUB_SHA" --shard auto --accept accepted.txt --out "$OUT"
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: shard-${{ matrix.shard }}
          path: out/shard-${{ matrix.shard }}
          overwrite: true

  report:
    needs: seeds
    if: always()
    runs-on: ubuntu-latest
    container: debian:forky
    permissions:
      contents: read
      checks: write
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v7
        with:
          pattern: shard-*
          path: out
      - run: if [ -n "$PLUMBLINE_ARCHIVE" ]; then apt-get update && apt-get install -y --no-install-recommends ca-certificates cmake curl g++ make && curl -fsSL "$PLUMBLINE_ARCHIVE" | tar -xz -C /usr/local --strip-components=1; fi
      - run: if [ -d packages ]; then apt-get update && apt-get install -y ./packages/*.deb; fi
      - run: command -v cmake || { apt-get update && apt-get install -y --no-install-recommends cmake g++ make; }
      - run: cmake -B build -DCMAKE_BUILD_TYPE=Release && cmake --build build
      # It also appends suite.md to the summary of the job.
      - run: $PROGRAM merge out/shard-* --out out/all --accept accepted.txt --artifact plumbline-report
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: plumbline-report
          path: out/all
          overwrite: true
      - uses: mikepenz/action-junit-report@v6
        if: always()
        with:
          report_paths: out/all/junit.xml
