name: Set up
description: Installs Go and Node.js. The Makefile installs everything else.
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v7
      with:
        go-version: "1.26"
        check-latest: true # govulncheck also judges the standard library
    - uses: actions/setup-node@v7
      with:
        node-version: 22
