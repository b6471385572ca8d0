version: "2"

run:
  build-tags: [e2e]

linters:
  default: none
  enable: # alphabetical
    - depguard
    - errorlint
    - exhaustive
    - forbidigo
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
    depguard:
      rules:
        # begin: made by `make tidy` from internal/repocheck/testdata/imports.txt
        root:
          list-mode: strict
          files: ["*.go", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
        internal-base:
          list-mode: strict
          files: ["**/internal/base/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/internal/base
        internal-repocheck:
          list-mode: strict
          files: ["**/internal/repocheck/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/internal/base
            - synod/internal/repocheck
        deploy:
          list-mode: strict
          files: ["**/deploy/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/deploy
            - synod/internal/base
        clients:
          list-mode: strict
          files: ["**/clients/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/clients
            - synod/internal/base
        internal-crypto:
          list-mode: strict
          files: ["**/internal/crypto/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - github.com/decred/dcrd/dcrec/secp256k1/v4
            - synod/internal/base
            - synod/internal/crypto
        internal-net:
          list-mode: strict
          files: ["**/internal/net/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - golang.org/x/sys
            - synod/internal/base
            - synod/internal/crypto
            - synod/internal/net
        receipt:
          list-mode: strict
          files: ["**/receipt/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/internal/base
            - synod/internal/crypto/cose
            - synod/internal/crypto/merkle
            - synod/receipt
        internal-store:
          list-mode: strict
          files: ["**/internal/store/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - github.com/dchest/siphash
            - golang.org/x/crypto
            - golang.org/x/sys
            - synod/internal/base
            - synod/internal/crypto
            - synod/internal/store
            - synod/receipt
        internal-consensus:
          list-mode: strict
          files: ["**/internal/consensus/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - go.etcd.io/raft/v3
            - google.golang.org/protobuf
            - synod/internal/base
            - synod/internal/consensus
            - synod/internal/crypto
            - synod/internal/net
            - synod/internal/store
        app:
          list-mode: strict
          files: ["**/app/**", "!**/app/apptest/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/app
            - synod/internal/base
        internal-script:
          list-mode: strict
          files: ["**/internal/script/**", "!**/internal/script/delivery/**", "!**/internal/script/jobs/**", "!**/internal/script/scaffold/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - github.com/dop251/goja
            - github.com/evanw/esbuild
            - github.com/go-sourcemap/sourcemap
            - golang.org/x/sys
            - synod/app
            - synod/internal/base
            - synod/internal/crypto
            - synod/internal/net
            - synod/internal/script
            - synod/internal/store
        internal-script-delivery:
          list-mode: strict
          files: ["**/internal/script/delivery/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/client
            - synod/internal/base
            - synod/internal/net
            - synod/internal/script/delivery
            - synod/internal/store/filelock
            - synod/internal/store/wholefile
        internal-script-jobs:
          list-mode: strict
          files: ["**/internal/script/jobs/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/client
            - synod/internal/base
            - synod/internal/script/jobs
        internal-script-scaffold:
          list-mode: strict
          files: ["**/internal/script/scaffold/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/clients
            - synod/examples
            - synod/internal/base
            - synod/internal/script/scaffold
            - synod/internal/store/wholefile
        internal-node:
          list-mode: strict
          files: ["**/internal/node/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - go.etcd.io/raft/v3/raftpb
            - golang.org/x/crypto/x509roots/fallback/bundle
            - golang.org/x/net
            - golang.org/x/sync
            - golang.org/x/sys
            - google.golang.org/protobuf
            - synod/app
            - synod/internal/base
            - synod/internal/consensus
            - synod/internal/crypto
            - synod/internal/net
            - synod/internal/node
            - synod/internal/script
            - synod/internal/store
            - synod/receipt
        serve:
          list-mode: strict
          files: ["**/serve/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/app
            - synod/internal/base
            - synod/internal/node
            - synod/serve
        client:
          list-mode: strict
          files: ["**/client/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/client
            - synod/internal/base
            - synod/internal/crypto
            - synod/internal/govwire
            - synod/internal/net
            - synod/internal/store/wholefile
            - synod/internal/trust
            - synod/receipt
        constitutions:
          list-mode: strict
          files: ["**/constitutions/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/constitutions
            - synod/internal/base
        internal-govwire:
          list-mode: strict
          files: ["**/internal/govwire/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/internal/base
            - synod/internal/crypto
            - synod/internal/govwire
            - synod/internal/store
        internal-trust:
          list-mode: strict
          files: ["**/internal/trust/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/internal/base
            - synod/internal/crypto
            - synod/internal/govwire
            - synod/internal/script/appsource
            - synod/internal/script/thrown
            - synod/internal/store
            - synod/internal/trust
            - synod/receipt
        internal-consortium:
          list-mode: strict
          files: ["**/internal/consortium/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/constitutions
            - synod/internal/base
            - synod/internal/consortium
            - synod/internal/crypto
            - synod/internal/govwire
            - synod/internal/ledgerapp/wire
            - synod/internal/script/appsource
            - synod/internal/store
            - synod/internal/trust
            - synod/receipt
        internal-verify:
          list-mode: strict
          files: ["**/internal/verify/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/app
            - synod/internal/base
            - synod/internal/consortium
            - synod/internal/crypto
            - synod/internal/govwire
            - synod/internal/ledgerapp/wire
            - synod/internal/node/gov
            - synod/internal/script
            - synod/internal/store
            - synod/internal/trust
            - synod/internal/verify
            - synod/receipt
        internal-member:
          list-mode: strict
          files: ["**/internal/member/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - github.com/rogpeppe/go-internal
            - github.com/youmark/pkcs8
            - synod/app
            - synod/client
            - synod/internal/base
            - synod/internal/consortium
            - synod/internal/crypto
            - synod/internal/govwire
            - synod/internal/member
            - synod/internal/node/config
            - synod/internal/node/gov
            - synod/internal/node/nodewire
            - synod/internal/script
            - synod/internal/store
            - synod/internal/trust
            - synod/internal/verify
            - synod/receipt
        internal-migrate:
          list-mode: strict
          files: ["**/internal/migrate/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/internal/base
            - synod/internal/consensus/recovery
            - synod/internal/crypto
            - synod/internal/migrate
            - synod/internal/node/config
            - synod/internal/script
            - synod/internal/store
        internal-ledgerapp:
          list-mode: strict
          files: ["**/internal/ledgerapp/**", "!**/internal/ledgerapp/wire/**", "!**/internal/ledgerapp/entries/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/app
            - synod/internal/base
            - synod/internal/ledgerapp
            - synod/internal/node/memory
        internal-ledgerapp-wire:
          list-mode: strict
          files: ["**/internal/ledgerapp/wire/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/internal/base
            - synod/internal/ledgerapp/wire
            - synod/receipt
        internal-ledgerapp-entries:
          list-mode: strict
          files: ["**/internal/ledgerapp/entries/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/client
            - synod/internal/base
            - synod/internal/crypto
            - synod/internal/ledgerapp/entries
            - synod/internal/ledgerapp/wire
            - synod/internal/net
            - synod/internal/store/filelock
            - synod/internal/store/wholefile
            - synod/internal/verify/report
            - synod/receipt
        internal-lab:
          list-mode: strict
          files: ["**/internal/lab/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - github.com/anishathalye/porcupine
            - github.com/fsnotify/fsnotify
            - go.etcd.io/raft/v3/raftpb
            - golang.org/x/sys
            - google.golang.org/protobuf
            - synod/client
            - synod/constitutions
            - synod/internal/base
            - synod/internal/consensus
            - synod/internal/consortium
            - synod/internal/crypto
            - synod/internal/govwire
            - synod/internal/lab
            - synod/internal/ledgerapp/wire
            - synod/internal/member
            - synod/internal/net
            - synod/internal/node
            - synod/internal/script
            - synod/internal/store
            - synod/internal/trust
            - synod/internal/verify
            - synod/receipt
        internal-seat:
          list-mode: strict
          files: ["**/internal/seat/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - golang.org/x/sys
            - synod/client
            - synod/constitutions
            - synod/internal/base
            - synod/internal/consortium
            - synod/internal/crypto
            - synod/internal/govwire
            - synod/internal/member
            - synod/internal/node/config
            - synod/internal/node/nodewire
            - synod/internal/node/tee
            - synod/internal/seat
            - synod/internal/store
            - synod/internal/trust
            - synod/internal/verify
        internal-image:
          list-mode: strict
          files: ["**/internal/image/**", "!**/internal/image/pack/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - github.com/beevik/ntp
            - github.com/beevik/nts
            - github.com/insomniacslk/dhcp
            - golang.org/x/crypto/x509roots/fallback/bundle
            - golang.org/x/sys
            - synod/client
            - synod/internal/base
            - synod/internal/crypto
            - synod/internal/image
            - synod/internal/member/seats
            - synod/internal/node/config
            - synod/internal/node/logfmt
            - synod/internal/seat
            - synod/internal/store/wholefile
        internal-image-pack:
          list-mode: strict
          files: ["**/internal/image/pack/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - github.com/diskfs/go-diskfs
            - synod/internal/base
            - synod/internal/image/launch
            - synod/internal/image/measure
            - synod/internal/image/pack
            - synod/internal/store/wholefile
            - synod/internal/trust/evidence
        internal-managed-model:
          list-mode: strict
          files: ["**/internal/managed/model/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/internal/base
            - synod/internal/crypto
            - synod/internal/ledgerapp/wire
            - synod/internal/managed/model
            - synod/internal/store
        internal-managed-provision:
          list-mode: strict
          files: ["**/internal/managed/provision/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/client
            - synod/constitutions
            - synod/internal/base
            - synod/internal/consortium/delegation
            - synod/internal/consortium/genesis
            - synod/internal/consortium/rules
            - synod/internal/crypto
            - synod/internal/govwire
            - synod/internal/image
            - synod/internal/ledgerapp/wire
            - synod/internal/managed/backup
            - synod/internal/managed/model
            - synod/internal/managed/provision
            - synod/internal/member/candidate
            - synod/internal/net
            - synod/internal/node/logfmt
            - synod/internal/node/memory
            - synod/internal/node/nodewire
            - synod/internal/script
            - synod/internal/store
            - synod/internal/trust/succession
            - synod/internal/verify/ledgercheck
            - synod/receipt
        internal-managed:
          list-mode: strict
          files: ["**/internal/managed/**", "!**/internal/managed/model/**", "!**/internal/managed/provision/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - github.com/coreos/go-oidc/v3
            - github.com/minio/minio-go/v7
            - github.com/prometheus/client_golang
            - go.opentelemetry.io/proto/otlp
            - golang.org/x/net
            - google.golang.org/protobuf
            - modernc.org/sqlite
            - synod/client
            - synod/constitutions
            - synod/internal/base
            - synod/internal/consortium
            - synod/internal/crypto
            - synod/internal/govwire
            - synod/internal/image
            - synod/internal/ledgerapp/wire
            - synod/internal/managed
            - synod/internal/member
            - synod/internal/net
            - synod/internal/node/nodewire
            - synod/internal/node/series
            - synod/internal/script
            - synod/internal/store
            - synod/internal/trust
            - synod/internal/verify
            - synod/receipt
        internal-cli:
          list-mode: strict
          files: ["**/internal/cli/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - github.com/rogpeppe/go-internal
            - github.com/spf13/cobra
            - github.com/spf13/pflag
            - go.yaml.in/yaml/v3
            - golang.org/x/term
            - synod/app
            - synod/client
            - synod/constitutions
            - synod/internal/base
            - synod/internal/cli
            - synod/internal/consensus
            - synod/internal/consortium
            - synod/internal/crypto
            - synod/internal/govwire
            - synod/internal/image
            - synod/internal/lab
            - synod/internal/ledgerapp/entries
            - synod/internal/ledgerapp/wire
            - synod/internal/managed
            - synod/internal/member
            - synod/internal/migrate
            - synod/internal/net
            - synod/internal/node
            - synod/internal/script
            - synod/internal/seat
            - synod/internal/store
            - synod/internal/trust
            - synod/internal/verify
            - synod/receipt
            - synod/serve
        app-apptest:
          list-mode: strict
          files: ["**/app/apptest/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/app
            - synod/internal/base
            - synod/internal/consensus
            - synod/internal/crypto
            - synod/internal/node
            - synod/internal/store
            - synod/receipt
        jsapp:
          list-mode: strict
          files: ["**/jsapp/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/app
            - synod/internal/base
            - synod/internal/crypto/cose
            - synod/internal/node/memory
            - synod/internal/script/js
            - synod/internal/store/tables
            - synod/jsapp
        cmd-synod:
          list-mode: strict
          files: ["**/cmd/synod/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/cmd/synod
            - synod/internal/base
            - synod/internal/cli
        cmd-synod-node:
          list-mode: strict
          files: ["**/cmd/synod-node/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/cmd/synod-node
            - synod/internal/base
            - synod/serve
        cmd-synod-ledger:
          list-mode: strict
          files: ["**/cmd/synod-ledger/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/cmd/synod-ledger
            - synod/internal/base
            - synod/internal/ledgerapp
            - synod/serve
        cmd-synod-init:
          list-mode: strict
          files: ["**/cmd/synod-init/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/cmd/synod-init
            - synod/internal/base
            - synod/internal/image/guest
        examples:
          list-mode: strict
          files: ["**/examples/**", "!**/examples/bridge/**", "!**/examples/four-eyes/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/app
            - synod/examples
            - synod/internal/base
            - synod/jsapp
            - synod/serve
        examples-bridge:
          list-mode: strict
          files: ["**/examples/bridge/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/app
            - synod/examples/bridge
            - synod/internal/base
            - synod/receipt
            - synod/serve
        examples-four-eyes:
          list-mode: strict
          files: ["**/examples/four-eyes/**", "!$test", "!**/e2e/**"]
          allow:
            - $gostd
            - synod$
            - synod/examples/four-eyes
            - synod/internal/base
            - synod/receipt
        # end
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
      allow-unused: true # only tools/lint adds gosec and errcheck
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
      # These are commands or print for people.
      - path: ^(cmd|examples|tools|internal/cli|internal/lab/bench|e2e/azure/go)/
        linters: [forbidigo]
      # It is a user's module, with another path.
      - path: ^examples/bank/
        linters: [depguard]
        text: example\.com/bank/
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
