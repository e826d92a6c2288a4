# Runs new seeds of an unchanged server for each commit.
name: plumbline
on: [push, pull_request]

env:
  # Put the URL of Plumbline's archive between the quotes. The repository's variable overrides it, but a pull request
  # from a fork gets no variables.
  PLUMBLINE_ARCHIVE: ${{ vars.PLUMBLINE_ARCHIVE || '' }}
  WORKLOAD: set
  SEEDS: 20

jobs:
  seeds:
    # The job has no container, because Docker forbids the namespaces and mounts of simulated hosts.
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
      # Ubuntu restricts the user namespaces of unprivileged processes.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: curl -fsSL "${PLUMBLINE_ARCHIVE:?put the URL of the archive into this workflow}" | sudo tar -xz -C /usr/local --strip-components=1
      - run: plumbline doctor --server
      # Build or install your server here.
      - run: plumbline sim --server server.sh --workload "$WORKLOAD" --seeds "$SEEDS" --seed-base "$GITHUB_SHA" --artifact plumbline-report
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: plumbline-report
          path: out
          overwrite: true
