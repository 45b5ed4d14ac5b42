name: CI
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
    container:
      image: debian:${{ matrix.debian }}
      # The tests create namespaces and boot machines, and their orphans must be reaped.
      options: --privileged --init
    steps:
      # The upgrade tests build the previous release from the history. Without git, checkout omits it.
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - run: git config --system --add safe.directory "$PWD" && .ci/run
