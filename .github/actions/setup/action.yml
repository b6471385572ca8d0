name: Set up
description: Installs Go and Node.js. The Makefile installs everything else.
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v7
      with:
        go-version: "1.27.5" # RELEASE_GO in the Makefile, so that CI tests what a release ships
    - uses: actions/setup-node@v7
      with:
        node-version: 26
