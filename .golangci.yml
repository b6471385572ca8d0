version: "2"

run:
  build-tags: [e2e]

linters:
  default: none
  enable: # alphabetical
    - errcheck
    - errorlint
    - exhaustive
    - forbidigo
    - gosec
    - govet
    - ineffassign
    - misspell
    - nilerr
    - noctx
    - nolintlint
    - revive
    - sloglint
    - staticcheck
    - unparam
    - unused
    - usetesting

  settings:
    errorlint:
      errorf-multi: true
      errorf: false # texts shown to clients and members flatten their cause on purpose
    exhaustive:
      explicit-exhaustive: true # parsers switch over a few of many states
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^fmt\.Print.*$
          msg: log through the passed *slog.Logger; only cli prints
        - pattern: ^print(ln)?$
          msg: log through the passed *slog.Logger
        - pattern: ^slog\.(Info|Warn|Error|Debug|Default|SetDefault)$
          msg: log through the passed *slog.Logger
    govet:
      enable: [nilness, unusedwrite]
    nolintlint:
      require-explanation: true
      require-specific: true
      allow-unused: true # which lines gosec reports changes with its version
    revive:
      rules:
        - name: context-as-argument
        - name: error-naming
        - name: exported
        - name: package-comments
        - name: receiver-naming
        - name: unused-receiver
          disabled: true
        - name: var-naming
          arguments: [[], [], [{skip-package-name-checks: true}]]
    sloglint:
      attr-only: false # attribute pairs are read as well; keys must be constant words
      kv-only: false
      context: scope
      static-msg: false # some messages are texts that CCF's tools search for, with values inside
      key-naming-case: snake
    staticcheck:
      # ST1005: errors that carry CCF's own words begin with a capital.
      checks: ["all", "-ST1000", "-ST1003", "-ST1005", "-QF*"]

  exclusions:
    generated: strict
    presets: [std-error-handling]
    paths:
      - internal/script/js/engine/ # translated from WebAssembly
      - node_modules
    rules:
      # Tests print, use contexts of their own and need no comments.
      - path: _test\.go
        linters: [errorlint, forbidigo, noctx, revive, sloglint, unparam]
      # Tests run binaries and open files whose names they have computed, and their secrets are none.
      - path: _test\.go
        linters: [gosec]
        text: ^G(101|204|304|702|703)
      # Names of tables are no secrets, and the reference is made from their comments.
      - path: ^internal/store/tables/names\.go
        linters: [gosec]
        text: ^G101
      # These are commands or print for people.
      - path: ^(cmd|examples|tools|internal/cli|internal/lab/bench|e2e/azure/go)/
        linters: [forbidigo]
      - path: ^tools/
        linters: [noctx]
      # Names that the translated engine calls.
      - path: internal/script/js/guest_translated\.go
        linters: [revive]
        text: var-naming
      # The design asks for this library: net/http's own HTTP/2 has no hooks for
      # sessions and their limits.
      - path: ^internal/node/httpd/
        linters: [staticcheck]
        text: SA1019.*golang.org/x/net/http2

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

formatters:
  enable: [gci, gofumpt]
  settings:
    gci:
      sections: [standard, default, prefix(synod)]
      custom-order: true
    gofumpt:
      module-path: synod # else it takes our packages for the standard library's
  exclusions:
    generated: strict
    paths: [internal/script/js/engine/]
