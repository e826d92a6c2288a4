# Runs new seeds of a Compose file for each commit.
name: plumbline
on: [push, pull_request]

env:
  # Put the URL of Plumbline's archive between the quotes. The repository's variable overrides it, but a pull request
  # from a fork gets no variables.
  PLUMBLINE_ARCHIVE: ${{ vars.PLUMBLINE_ARCHIVE || '' }}
  FILE: '@FILE@'
  SEEDS: 20

jobs:
  seeds:
    # The job has no container, because Docker forbids the namespaces and mounts of simulated hosts.
    runs-on: ubuntu-latest
    defaults: {run: {shell: bash}}
    steps:
      - uses: actions/checkout@v5
      # Ubuntu restricts the user namespaces of unprivileged processes.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: curl -fsSL "${PLUMBLINE_ARCHIVE:?put the URL of the archive into this workflow}" | sudo tar -xz -C /usr/local --strip-components=1
      - run: plumbline doctor --server
      # Log in to your registry here, and make what the Compose file needs, such as .env.
      - name: List the images
        id: list
        run: |
          cd "$(dirname "$FILE")"
          # Only with a default name does Compose merge the override file.
          case ${FILE##*/} in compose.y*ml | docker-compose.y*ml) ;; *) export COMPOSE_FILE=${FILE##*/} ;; esac
          docker compose config --format json >"$RUNNER_TEMP/project.json"
          cd "$RUNNER_TEMP"
          jq -r '.name as $project | .services | to_entries[] | select(.value.build) | .value.image // "\($project)-\(.key)"' project.json >built.txt
          jq -r '.services[] | (.image, .labels["plumbline.upgrade"]) // empty' project.json | sort -u | comm -23 - <(sort built.txt) >pulled.txt
          echo "pulled=$(sha256sum <pulled.txt | cut -c -64)" >>"$GITHUB_OUTPUT"
      # Pulled images stay until a name changes. Built ones stay for a second attempt of the same commit.
      - uses: actions/cache/restore@v5
        id: pulled
        with: {path: '${{ runner.temp }}/pulled', key: 'plumbline-pulled-${{ steps.list.outputs.pulled }}'}
      - uses: actions/cache/restore@v5
        id: built
        with: {path: '${{ runner.temp }}/built', key: 'plumbline-built-${{ env.FILE }}-${{ github.sha }}'}
      - name: Build or pull the images that the cache lacks
        run: |
          images=$PWD/$(dirname "$FILE")/images
          cd "$RUNNER_TEMP"
          [ -d built ] || docker compose --file project.json build
          [ -d pulled ] || xargs -r -n 1 docker pull <pulled.txt
          for kind in built pulled; do
            [ ! -d $kind ] || continue
            mkdir $kind
            cp $kind.txt $kind/  # The cache takes no empty folder.
            while read -r name; do docker save -o "$kind/$(tr /: +- <<<"$name").tar" "$name"; done <$kind.txt
          done
          mkdir -p "$images"
          find built pulled -name '*.tar' -exec cp -t "$images" {} +
      - uses: actions/cache/save@v5
        if: steps.pulled.outputs.cache-hit != 'true'
        with: {path: '${{ runner.temp }}/pulled', key: '${{ steps.pulled.outputs.cache-primary-key }}'}
      - uses: actions/cache/save@v5
        if: steps.built.outputs.cache-hit != 'true'
        with: {path: '${{ runner.temp }}/built', key: '${{ steps.built.outputs.cache-primary-key }}'}
      - run: plumbline sim "$FILE" --seeds "$SEEDS" --seed-base "$GITHUB_SHA" --artifact plumbline-report
      - uses: actions/upload-artifact@v6
        if: always()
        with: {name: plumbline-report, path: out, overwrite: true}
      # A replay needs images with the same digests, which a second build or pull may not give.
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: plumbline-replay
          path: |
            out
            @IMAGES@
          include-hidden-files: true
          overwrite: true
