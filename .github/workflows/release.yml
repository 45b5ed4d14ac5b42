name: Release
on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    container:
      # Packages that are built on a newer system need a newer libc.
      image: debian:12
      # The tests create namespaces and boot machines, and their orphans must be reaped.
      options: --privileged --init
    env:
      # buildah cannot put an overlay file system on top of the container's own.
      STORAGE_DRIVER: vfs
      RELEASE_ROUNDS: 100
    steps:
      # The upgrade tests build the previous release from the history. Without git, checkout omits it.
      - run: apt-get update && apt-get install --yes --no-install-recommends ca-certificates git
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
      - run: echo "VERSION=${GITHUB_REF_NAME#v}" >>"$GITHUB_ENV"
      - run: git config --system --add safe.directory "$PWD" && scripts/release "$VERSION"
      # After a failure, notes.md and errors.log show which test failed.
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v6
        with:
          name: release
          path: build/release-${{ env.VERSION }}
  # This is a separate job so that the build and the tests cannot write to the repository.
  draft:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file notes.md \
            --title "DuckDuckGoose ${GITHUB_REF_NAME#v}" ./*
