# Checks that take too long for each change, or whose result changes without one.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  make:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        target: [upgrade, fuzz, vulncheck]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # make upgrade builds the earlier releases
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: make ${{ matrix.target }}
      - name: Keep the input that failed
        if: failure() && matrix.target == 'fuzz'
        uses: actions/upload-artifact@v7
        with:
          name: fuzz-inputs
          path: "**/testdata/fuzz/"

  long:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # The tests of packages install them as root, and start containers.
    container:
      image: buildpack-deps:bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the tests of releases read the history
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: ./.github/actions/setup
      - run: make check-long
