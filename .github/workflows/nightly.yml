name: Nightly
on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      # GitHub cancels a job after 6 hours, so each part of scripts/nightly has its own job. The two
      # parts that repeat a whole test suite also have a smaller scale.
      matrix:
        part: [simulator, faults, packages, fuzz, builds]
        scale: [10]
        include:
          - {part: repeat, scale: 3}
          - {part: sanitizers, scale: 3}
    container:
      image: debian:12 # Earlier releases do not compile on Debian 13.
      options: --privileged --init # See release.yml for this and for STORAGE_DRIVER.
    env:
      NIGHTLY_SCALE: ${{ matrix.scale }}
      STORAGE_DRIVER: vfs
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: git config --system --add safe.directory "$PWD" && scripts/nightly ${{ matrix.part }}
        timeout-minutes: 345 # This leaves time to upload the logs.
      - if: ${{ failure() }}
        uses: actions/upload-artifact@v6
        with:
          name: logs-${{ matrix.part }}
          path: |
            build/logs
            build/dev/fuzz/crashes
