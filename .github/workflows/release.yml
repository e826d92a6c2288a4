# Attaches the archive, the packages for Debian 12 and their checksums to the release of a tag.
name: release
on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  packages:
    runs-on: ubuntu-latest
    container:
      image: debian:12
      # With these, `doctor` can boot a simulated host. nightly.yml gives the reason for each.
      options: --security-opt seccomp=unconfined --security-opt apparmor=unconfined --cap-add SYS_ADMIN
    steps:
      # Without Git, the checkout would lack the commit, from which the packages take their version and times.
      - run: apt-get update && apt-get install -y ca-certificates gh git && git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: grep -F "project(plumbline VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt || { echo "CMakeLists.txt has another version than the tag"; exit 1; }
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: tools/install_compiler && ./dev packages
      - run: tar -xf out/packages/*.tar.gz -C /tmp && cd /tmp/plumbline-*-linux-* && bin/plumbline doctor && bin/plumbline doctor --server
      - env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release view "$GITHUB_REF_NAME" || gh release create "$GITHUB_REF_NAME" --notes "CHANGELOG.md lists the changes."
          gh release upload "$GITHUB_REF_NAME" --clobber out/packages/*.tar.gz out/packages/*.deb out/packages/SHA256SUMS
