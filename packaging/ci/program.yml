# Runs new seeds of a node in any language for each commit.
name: plumbline
on: [push, pull_request]

env:
  # Put the URL of Plumbline's archive between the quotes. The repository's variable overrides it, but a pull request
  # from a fork gets no variables.
  # Without a URL, the folder packages/ must have the Debian packages, or the image must have plumbline.
  PLUMBLINE_ARCHIVE: ${{ vars.PLUMBLINE_ARCHIVE || '' }}
  RUNTIME: "@RUNTIME@"
  BUILD: "@BUILD@"
  NODE: "@NODE@"
  SEEDS: 200

jobs:
  seeds:
    runs-on: ubuntu-latest
    container:
      image: debian:12
      # Docker's default profile keeps addresses random, so some programs would not repeat.
      options: --security-opt seccomp=unconfined
    steps:
      - uses: actions/checkout@v5
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl "$RUNTIME"
      - run: if [ -n "$PLUMBLINE_ARCHIVE" ]; then curl -fsSL "$PLUMBLINE_ARCHIVE" | tar -xz -C /usr/local --strip-components=1; fi
      - run: if [ -d packages ]; then apt-get install -y ./packages/*.deb; fi
      - run: sh -c "$BUILD"
      - run: plumbline sim --bin "$NODE" -w broadcast --seeds "$SEEDS" --seed-base "$GITHUB_SHA" --artifact plumbline-report
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: plumbline-report
          path: out
          overwrite: true
