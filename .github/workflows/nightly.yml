# Runs the regressions and an hour of new seeds each night. A ledger in the cache remembers the failures, so the
# report says which are new and which are fixed. The job fails unless each failure is accepted.
name: plumbline-nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

env:
  # Put the URL of Plumbline's archive between the quotes. The repository's variable overrides it, but a pull request
  # from a fork gets no variables.
  # Without a URL, the folder packages/ must have the Debian packages, or the image must have libplumbline-dev.
  PLUMBLINE_ARCHIVE: ${{ vars.PLUMBLINE_ARCHIVE || '' }}
  BUILD: apt-get install -y pipx && pipx install --global cmake && ./dev build release plumbline
  PROGRAM: build/release/bin/plumbline
  SCENARIOS: ""
  REGRESSIONS: scenarios/regressions
  ACCEPTED: scenarios/accepted.txt
  SEEDS: 200000

# Two nights at once would each miss the other's ledger.
concurrency: plumbline-ledger

jobs:
  night:
    runs-on: ubuntu-latest
    container:
      image: debian:forky
      # `sim --bin` needs the first option, because Docker's default profile keeps addresses random. `sim --server`
      # needs all three: AppArmor forbids mount, and Ubuntu restricts the user namespaces of unprivileged processes.
      options: --security-opt seccomp=unconfined --security-opt apparmor=unconfined --cap-add SYS_ADMIN
    steps:
      - uses: actions/checkout@v5
      - run: if [ -n "$PLUMBLINE_ARCHIVE" ]; then apt-get update && apt-get install -y --no-install-recommends ca-certificates cmake curl g++ make && curl -fsSL "$PLUMBLINE_ARCHIVE" | tar -xz -C /usr/local --strip-components=1; fi
      - run: if [ -d packages ]; then apt-get update && apt-get install -y ./packages/*.deb; fi
      - run: command -v cmake || { apt-get update && apt-get install -y --no-install-recommends cmake g++ make; }
      - run: sh -c "$BUILD"
      - uses: actions/cache/restore@v5
        with:
          path: ledger
          key: plumbline-ledger-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: plumbline-ledger-
      - run: $PROGRAM sim ${SCENARIOS:+"$SCENARIOS"} --regressions "$REGRESSIONS" --seeds "$SEEDS" --time-budget 3600 --seed-base random --ledger ledger/plumbline.db --accept "$ACCEPTED" --explain 600 --artifact plumbline-night --out out/night
        env:
          # A cache can vanish. The artifact of each night has a copy of the ledger.
          PLUMBLINE_EXPECT_LEDGER: ${{ github.run_number > 1 }}
      - uses: actions/cache/save@v5
        if: always()
        with:
          path: ledger
          key: plumbline-ledger-${{ github.run_id }}-${{ github.run_attempt }}
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: plumbline-night
          path: out/night
          overwrite: true
