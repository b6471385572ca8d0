# Each target is lines that can be typed by hand. `make help` lists them.
export CGO_ENABLED ?= 0
GO            ?= go
# Everything compiles with the same flags, also inside tests, so that Go's cache has each package
# once. Debug information and the compiler's own garbage collection are a third of the compile time.
ifeq ($(findstring -trimpath,$(GOFLAGS)),)
export GOFLAGS := $(shell $(GO) env GOFLAGS) -trimpath -gcflags=all=-dwarf=false '-toolexec=env GOGC=400 GOMEMLIMIT=2GiB'
endif
GOLANGCI_LINT ?= $(GO) run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.15.0
GOVULNCHECK   ?= golang.org/x/vuln/cmd/govulncheck@v1.11.0
FUZZTIME      ?= 30s
CHAOS_TIME    ?= 5m
CHAOS_NODES   ?= 3
CHAOS_SEED    ?= 0
CHAOS_FLAGS   ?= -election 2s -strict
SOAK_FLAGS    ?=
VERIFIER_FLAGS ?=
SEEDS         ?= 2000
HOSTILE_FLAGS ?=
CCF_JOBS      ?= 3
RELEASE       ?=
YEAR_SEEDS    ?= 1-20
YEAR_EVENTS   ?= 15
# Three seeds keep a CPU busy. With many more, nodes miss their timeouts.
YEAR_PARALLEL ?= 6
YEAR_PLAN     ?=
# The directory with the binaries of 0.3.0. Without it, make year builds them once.
YEAR_OLD      ?=
YEAR           = $(GO) test -tags e2e -vet=off -count=1 -timeout 0 -v -parallel $(YEAR_PARALLEL) ./e2e/year
# tools/release-check/stages reads these sizes.
SIZES          = FUZZTIME SEEDS HOSTILE_FLAGS YEAR_SEEDS YEAR_EVENTS YEAR_PARALLEL CHAOS_TIME CHAOS_SEED CHAOS_FLAGS SOAK_FLAGS BENCH_FLAGS CCF_JOBS
# Not by go run, which would not pass on a signal.
RELEASE_CHECK  = $(GO) build -o .cache/release-check/ ./tools/release-check && \
                 exec env $(foreach size,$(SIZES),$(size)='$($(size))') .cache/release-check/release-check -only '$(ONLY)' -skip '$(SKIP)'
# Another version of Go makes a release with other bytes.
RELEASE_GO    ?= go1.26.12
OUT           ?= dist
KEY           ?=
URL           ?=
SAMPLE_DEPS    = examples/logging-ts/node_modules/.package-lock.json
EXAMPLE_DEPS   = examples/node_modules/.package-lock.json
# go test starts packages in the order of its arguments. If the longest began last, it would end alone.
E2E_FIRST      = ./e2e/portal ./e2e/managed ./e2e/examples
LONG_E2E       = ^Test(Long|EveryVerifierAgainst|ExamplesLead|Consortium|StolenLaptop|TwoMembers|PagesTell|NoMeansNo|Browser(Replaces|Verifies|Tells|Follows|Outlasts))
TS_PROJECTS    = examples/*/tsconfig.json examples/*/web/tsconfig.json tools/web-api internal/script/db \
                 internal/script/bundle/fetch internal/script/scaffold/templates internal/lab/bench/register
STORIES       ?= .
SHORT_TESTS    = TestNetwork$$
QUICK_NODE     = EachPart|NodeThatMustNot|NativeApplication|ScriptApplication|NodeEndpoints|JoinOpenService|JoinFromSnapshotBefore|ReadReplicaJoins|RetiringPrimary|InterfacesForward|RecoveryKeepsData|RecoverOnSNP|SealedNodeResumes|NewRulesGet|OnlyTwins|PlantedSecrets|Reference|PromisedDocuments|EveryTable
QUICK_CLI      = EachCommand|EachDocumented|WhatIsListed|CommandsShown|PromisedCommands|ApproveOneMember
QUICK_SCRIPTS  = help|usage|keygen|offline|receipt|ledger|sandbox_temp
# make test runs these tests of the packages that start whole services, and make check all others.
QUICK          = ^Test($(QUICK_NODE)|$(QUICK_CLI))|^TestScripts$$/^($(QUICK_SCRIPTS))$$
SERVICE_TESTS  = internal/cli internal/node
# Each of these takes ten seconds or more. On two CPUs, make test has no time for them beside its first build.
SLOW_TESTS     = internal/managed/provision internal/node/gov internal/script/js internal/lab/hostile deploy \
                 internal/consensus internal/script/conlint internal/managed/backup internal/node/httpd \
                 internal/verify/monitor internal/node/custody internal/verify/governance
UNIT           = $(GO) test -short -vet=off -timeout 30m
PACKAGES_DEPS  = e2e/packages/testdata/node_modules/.package-lock.json
CLIENT_DEPS    = clients/typescript/node_modules/.package-lock.json
AZURE_DEPS     = e2e/azure/js/node_modules/.package-lock.json
LEDGER_PYTHON  = .cache/ledger-stable/pinned.txt .cache/ledger-preview/pinned.txt
LEDGER_JS      = e2e/ledger/js/node_modules/.story/story.js
LEDGER_JAVA    = .cache/ledger-java/Story.class
# Code that only computes, in memory of its own, is left out: the detector makes it ten times slower.
# Add no package that uses sync.Map: all would get its unwatched copy, and report false races.
UNWATCHED      = synod/internal/script/js/engine modernc.org/sqlite/lib crypto/internal/fips140/nistec/fiat crypto/internal/fips140/bigmod
RACE           = CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(GO) test -race -short -vet=off -timeout 45m $(UNWATCHED:%='-gcflags=%=-dwarf=false -race=false')

##@ Every day
.PHONY: help run sandbox build test check check-long fmt tidy clean

help: ## list the targets
	@awk -F':.*## ' '/^##@ / { printf "%s%s\n", gap, substr($$0, 5); gap = "\n" } \
	  /^[a-z][a-z0-9 -]*:.*## / { n = split($$1, names, " "); for (i = 1; i <= n; i++) printf "  %-21s%s\n", names[i], $$2 }' Makefile

run: build ## a managed service with its portal, gone again with Ctrl-C
	bin/synod server --temp

sandbox: build $(SAMPLE_DEPS) ## an open service with the TypeScript sample on https://127.0.0.1:8000
	bin/synod sandbox --app examples/logging-ts

build: generate portal examples ## all binaries into bin/
	$(GO) build -o bin/ ./cmd/... ./examples/...

test: ## type checks, quick unit tests, and one pass through the real binaries; needs no root
	@MAKE='$(MAKE)' tools/stages test

check: ## the rest of CI: lint, slow unit tests, whole services, browser, Kubernetes
	@MAKE='$(MAKE)' tools/stages check

check-long: ## what is too slow for CI: all of the race detector and the browser, long simulations, packages, mutants
	@MAKE='$(MAKE)' tools/stages check-long

fmt: ## format the code as lint wants it
	$(GOLANGCI_LINT) fmt
	@if command -v node >/dev/null; then node portal/lint.mjs fix; fi

tidy: generate ## rewrite what is made from the code: docs/reference, depguard rules
	$(GO) -C tools/release mod tidy
	$(GO) -C operator mod tidy
	$(GO) -C examples/bank mod tidy
	$(GO) test -run '^TestReference' ./internal/cli ./internal/node/config ./internal/script/js ./internal/node ./internal/store/tables ./internal/managed/portal ./internal/managed/telemetry -args -update
	$(GO) test -skip ^TestPromised ./internal/repocheck -args -update

clean: ## remove what make has made
	rm -rf bin dist .venv .cache workspace

##@ Parts of the build
.PHONY: generate portal examples clients needs setup ledger-sdks

generate: ## the JavaScript engine, translated to Go, and the web's API for bundles (a second if up to date)
	$(GO) run ./tools/js-engine
	$(GO) run ./tools/web-api

portal: $(if $(shell command -v npm),$(CLIENT_DEPS)) ## the browser portal into internal/managed/portal/dist (nothing to do if up to date); without Node.js it is left out
	@if command -v node >/dev/null; then node portal/build.mjs; else echo "no Node.js: the portal is left out" >&2; fi

examples: generate ## the example applications that the managed service offers; without Node.js they are left out
	@if command -v npm >/dev/null; then $(MAKE) -s $(EXAMPLE_DEPS) && $(GO) run ./tools/example-bundles; else echo "no Node.js: the example applications are left out" >&2; fi

clients: $(CLIENT_DEPS) ## the TypeScript client, and the verifier that it shares with the Python client
	npm --prefix clients/typescript run -s build

needs: ## tools that make check needs, from the distribution
	tools/needs

setup: needs ## .venv with CCF's Python package, for e2e
	tools/python/setup

ledger-sdks: setup $(LEDGER_JS) $(LEDGER_JAVA) ## the SDKs of Azure Confidential Ledger, and the programs of e2e/ledger
	@$(MAKE) -s $(LEDGER_PYTHON) # after setup, which may have to fetch Python

##@ Parts of make test
.PHONY: types unit unit-services-quick lifecycle

types: generate portal $(SAMPLE_DEPS) $(EXAMPLE_DEPS) $(CLIENT_DEPS) ## type checks of the portal and the examples
	for project in $(TS_PROJECTS); do examples/node_modules/.bin/tsc --noEmit -p $$project || exit; done

unit: build $(SAMPLE_DEPS) ## unit tests of Go with -short, except those of unit-slow and unit-services
	all=$$($(GO) list ./...) && $(UNIT) $$(echo "$$all" | grep -vxF $(SERVICE_TESTS:%=-e synod/%) $(SLOW_TESTS:%=-e synod/%))

unit-services-quick: build $(SAMPLE_DEPS) ## of the node: start, join, forward, retire, recover, key custody; of the commands: help, docs, a sandbox
	$(UNIT) -parallel 3 -run '$(QUICK)' $(SERVICE_TESTS:%=./%)

lifecycle: build $(SAMPLE_DEPS) ## one service on the real binaries: create, vote, write, receipt, kill a node, recover
	$(GO) test -tags e2e -vet=off -count=1 -run '^TestLifecycle$$' ./e2e

##@ Parts of make check
.PHONY: lint unit-clients unit-portal unit-slow unit-services race-short e2e e2e-short verifiers example-shared-risk example-four-eyes example-registry model

lint: generate $(LEDGER_PYTHON) ## the rules of .golangci.yml and portal/biome.json; errcheck, gosec, ShellCheck, Ruff and mypy on new code
	GOLANGCI_LINT='$(GOLANGCI_LINT)' tools/lint
	tools/lint-scripts
	@if command -v node >/dev/null; then node portal/lint.mjs; else echo "no Node.js: the portal is left out" >&2; fi

unit-clients: clients ## type checks and unit tests of the TypeScript and Python clients
	npm --prefix clients/typescript test
	tools/python/client test

unit-portal: portal ## unit tests of the portal
	npm --prefix portal test

unit-slow: build $(SAMPLE_DEPS) ## the slowest packages' unit tests: consensus, governance, JavaScript, HTTP, provisioning and others
	$(UNIT) $(SLOW_TESTS:%=./%)

unit-services: build $(SAMPLE_DEPS) ## the tests of internal/cli and internal/node that unit-services-quick leaves out
	$(UNIT) -parallel 3 -skip '$(QUICK)' $(SERVICE_TESTS:%=./%)

race-short: generate ## the packages on a request's path under the race detector (needs a C compiler)
	$(RACE) ./internal/store/kv ./internal/node/frontend ./internal/node/httpd ./internal/script/jobs ./jsapp

e2e-short: E2E_SKIP = |$(LONG_E2E)
e2e e2e-short: needs build clients setup ledger-sdks $(SAMPLE_DEPS) $(EXAMPLE_DEPS) $(AZURE_DEPS) $(PACKAGES_DEPS) ## real binaries, judged by CCF's own Python package and Azure's SDKs; e2e-short leaves out the longest
	$(GO) test -tags e2e -vet=off -count=1 -timeout 60m -p 3 -skip '^TestCompile$(E2E_SKIP)' $(E2E_FIRST) ./e2e/... ./internal/store/snapshot

verifiers: needs build clients ## every verifier against every alteration of its input (part of e2e); VERIFIER_FLAGS='-seed N' repeats a run
	$(GO) test -tags e2e -vet=off -count=1 -timeout 30m ./e2e/verifiers -args $(VERIFIER_FLAGS)

example-shared-risk: EXAMPLE_TEST = TestSharedRisk
example-four-eyes: EXAMPLE_TEST = TestFourEyes
example-registry: EXAMPLE_TEST = TestRegistry
example-shared-risk example-four-eyes example-registry: needs build setup $(EXAMPLE_DEPS) ## the end-to-end test of one example; SHOTS=DIR keeps screenshots
	$(GO) test -tags e2e -count=1 -timeout 15m -v -run '^$(EXAMPLE_TEST)' ./e2e/examples

model: ## Spin: the rules of key custody and of successions hold together, and fail without each
	tools/models

##@ Parts of make check-long
.PHONY: e2e-rest race long year-short mutants hostile-mutants engine-check portability

e2e-rest: needs build clients setup $(SAMPLE_DEPS) $(EXAMPLE_DEPS) ## the tests that e2e-short leaves out
	$(GO) test -tags e2e -vet=off -count=1 -timeout 60m -run '$(LONG_E2E)' ./e2e/portal ./e2e/verifiers ./e2e/examples ./e2e/seats

race: build $(SAMPLE_DEPS) ## the packages with goroutines under the race detector (needs a C compiler)
	tools/race env $(RACE)

long: build $(SAMPLE_DEPS) ## in full, the tests that -short skips or shortens
	tools/long

year-short: build ## three minutes of make year, with fixed seeds and without the upgrade
	tools/needs year
	$(YEAR) -run '^TestYear$$' -args -seeds 7,14,15 -events 5

mutants: generate ## the simulation finds mistakes that are planted in the nodes' code
	$(GO) test -tags e2e -vet=off -timeout 40m -run '^TestMutants$$' ./internal/lab/sim

hostile-mutants: generate ## that host finds a leak for each check that is switched off
	$(GO) test -tags e2e -vet=off -count=1 -timeout 40m -run '^TestMutants$$' ./internal/lab/hostile

engine-check: generate ## the JavaScript engine is translated to the same bytes again
	$(GO) run ./tools/js-engine -check

portability: build ## synod passes the type check for macOS and Windows; Go applications build in modules of their own
	$(GO) test -tags e2e -vet=off -count=1 -timeout 40m -run '^TestCompile' ./e2e

##@ Further checks
.PHONY: vet upgrade year year-mutants fuzz vulncheck hostile verifier-mutants portal-story chaos soak ccf-suites schemathesis

vet: build ## go vet, also of the end-to-end tests; make lint includes its checks
	$(GO) vet -tags e2e ./...

upgrade: build ## exchange the nodes of each release with those of bin/ and back; RELEASE=VERSION or COMMIT selects one
	e2e/upgrade/run $(RELEASE)

year: build ## a managed network with keepers lives through YEAR_EVENTS faults and changes for each of YEAR_SEEDS
	tools/needs year
	old=$(if $(YEAR_OLD),'$(abspath $(YEAR_OLD))',$$(e2e/upgrade/build 0.3.0)) && \
	  $(YEAR) -run '^TestYear$$' -args -seeds $(YEAR_SEEDS) -events $(YEAR_EVENTS) -plan '$(YEAR_PLAN)' -old "$$old"

year-mutants: build ## its observer finds each fault of backups, health and repair that is put back into the server
	tools/needs year
	$(YEAR) -run '^TestMutants$$' -args -mutants

fuzz: generate ## every fuzz target for FUZZTIME; FUZZ=PATTERN selects some
	tools/fuzz $(FUZZTIME) '$(FUZZ)'

vulncheck: generate ## known vulnerabilities in the Go code that ships; needs the internet
	for module in . operator; do $(GO) -C $$module run $(GOVULNCHECK) ./... || exit; done

hostile: generate ## a hostile host plays SEEDS seeds against nodes on the three simulated platforms in turn, and must learn no secret
	$(GO) test -vet=off -count=1 -timeout 0 -v -run '^TestHost' ./internal/lab/hostile -args -seeds $(SEEDS) $(HOSTILE_FLAGS)

verifier-mutants: needs build clients ## that test fails for each check that is switched off
	$(GO) test -tags e2e -vet=off -count=1 -timeout 30m -run '^TestMutants$$' ./e2e/verifiers -args -mutants $(VERIFIER_FLAGS)

portal-story: needs build ## the whole end-to-end test of the portal in Chromium (a few minutes); SHOTS=DIR keeps screenshots
	PORTAL_WHOLE=1 $(GO) test -tags e2e -count=1 -timeout 30m -v -run 'Test(Portal|Consortium)$$' ./e2e/portal

chaos: build setup ## CHAOS_NODES processes under faults for CHAOS_TIME; CHAOS_SEED to repeat
	$(GO) test -tags e2e -count=1 -timeout 0 -v -run TestChaos ./e2e/chaos -args \
	  -time $(CHAOS_TIME) -nodes $(CHAOS_NODES) -seed $(CHAOS_SEED) $(CHAOS_FLAGS)

soak: build ## ten million mixed requests on three nodes: memory, descriptors and goroutines must stay flat
	$(GO) test -tags e2e -count=1 -timeout 3h -v -run TestSoak ./internal/lab/bench -args $(SOAK_FLAGS)

ccf-suites: build ## CCF's own suites on our binaries; needs CCF_TREE=<a checkout of CCF>
	e2e/ccf/run

schemathesis: build $(SAMPLE_DEPS) ## requests generated from the nodes' OpenAPI documents, on three nodes
	e2e/openapi/run

##@ Measurements
.PHONY: bench benchmarks bench-managed linked

bench: build clients setup $(PACKAGES_DEPS) ## figures beside their goals; CCF_BIN=DIR compares with a build of CCF, BENCH_FLAGS go to synod bench
	tools/bench $(if $(CCF_BIN),--ccf-bin '$(CCF_BIN)') $(BENCH_FLAGS)

benchmarks: ## the same, and write the figures and plots into docs/internals/benchmarks.md
	$(MAKE) bench BENCH_FLAGS='--page docs/internals/benchmarks.md $(BENCH_FLAGS)'

bench-managed: build ## the managed service with 100 networks: its API's times, what it costs at rest
	$(GO) test ./internal/managed/azure -run '^$$' -bench HundredNetworks -benchtime 5000x
	$(GO) test -tags e2e -count=1 -timeout 30m -v -run TestManyNetworks ./e2e/azure -args -networks 100

linked: generate ## the table of what synod-node links: our lines, generated ones, and those of each module
	@GO='$(GO)' tools/linked

##@ Kubernetes
.PHONY: kube helm images operator-test kubernetes-short kubernetes kubernetes-shell

kube: ## build Kubernetes for these tests, once (about 16 minutes of CPU time)
	operator/cluster/binaries build

helm: ## build Helm for these tests, unless the machine has it (about 3 minutes of CPU time)
	@command -v helm >/dev/null || [ -x .cache/helm/helm ] || $(MAKE) -C operator helm

images: build ## container images of the binaries in bin/, for tests
	$(GO) -C operator build -o ../bin/ ./cmd/...
	$(GO) -C tools/release run ./cmd/images .cache/images

operator-test: build ## unit tests of the Kubernetes operator; some need a built Kubernetes (make kube)
	$(GO) -C operator test -vet=off ./...
	$(GO) test -vet=off -count=1 -run '^TestFIPSPageListsLinkedCryptography$$/operator' ./internal/repocheck

kubernetes-short: images ## the first of these tests, where a built Kubernetes is at hand
	@if operator/cluster/binaries check; then $(GO) -C operator test -tags e2e -vet=off -count=1 -timeout 10m -v -run '$(SHORT_TESTS)' ./e2e/...; fi

kubernetes: images setup helm $(AZURE_DEPS) ## the end-to-end tests of the Kubernetes operator on a real Kubernetes with three machines; STORIES=PATTERN selects some
	$(GO) -C operator test -tags e2e -count=1 -timeout 60m -p 1 -v -run '$(STORIES)' ./cluster ./e2e/...

kubernetes-shell: images ## a shell beside a Kubernetes, to try things on
	@$(GO) -C operator run ./cluster/up -images ../.cache/images

##@ The measured image
.PHONY: image-parts image image-test

image-parts: ## kernel, firmware and UKI stub of the measured image, from Debian's pinned packages, once
	tools/image/parts

image: build image-parts ## the measured image of bin/synod-node, into .cache/image/synod
	rm -rf .cache/image/synod
	bin/synod image build --parts .cache/image/parts --out .cache/image/synod

image-test: image ## that image in QEMU's emulation: boots, hostile disks, the TPM's registers, a managed network, the clouds' templates; STORIES=PATTERN selects some
	tools/needs image
	$(GO) test -tags e2e,image -vet=off -count=1 -timeout 60m -v -run '$(STORIES)' ./e2e/image ./deploy

##@ Releases
.PHONY: release-check release-status release release-test promises

release-check: ## all that CI leaves out, in turn; continues where it has stopped. ONLY='STAGE…' and SKIP='STAGE…' select
	@$(RELEASE_CHECK)

release-status: ## the table of make release-check, without running anything
	@$(RELEASE_CHECK) -status

release: image-parts ## all files of a release into OUT (dist); KEY=FILE signs them and tags the Go module, URL=ADDRESS is where users will find them
	GOTOOLCHAIN=$(RELEASE_GO) $(GO) -C tools/release run ./cmd/release -out '$(OUT)' -key '$(KEY)' -url '$(URL)' $(RELEASE_FLAGS)

release-test: needs setup build ## two releases in different directories have the same bytes; packages install, binaries and images run
	$(GO) -C tools/release test -tags e2e -vet=off -count=1 -timeout 20m -p 1 ./...

promises: generate ## with each release: add new names to the files of promises
	$(GO) test -run '^TestPromised' ./internal/repocheck ./internal/managed/azure ./internal/managed/model ./internal/managed/server ./internal/cli ./internal/script/js ./internal/node -args -record
	$(GO) -C operator test -run '^TestPromised' ./api/v1alpha1 ./cmd/kubectl-synod ./internal/pods -args -record
	RECORD_PROMISES=1 $(MAKE) unit-clients

# Dependencies that the targets above install.
.PHONY: sample

sample: $(SAMPLE_DEPS)

$(SAMPLE_DEPS): examples/logging-ts/package-lock.json
	npm --prefix examples/logging-ts ci --no-audit --no-fund

$(EXAMPLE_DEPS): examples/package-lock.json
	npm --prefix examples ci --no-audit --no-fund

$(PACKAGES_DEPS): e2e/packages/testdata/package-lock.json
	npm --prefix e2e/packages/testdata ci --ignore-scripts

$(CLIENT_DEPS): clients/typescript/package-lock.json
	npm --prefix clients/typescript ci --ignore-scripts --no-audit --no-fund

$(AZURE_DEPS): e2e/azure/js/package-lock.json
	npm --prefix e2e/azure/js ci --no-audit --no-fund

# Both versions of the SDK have the same modules, so each has a directory beside .venv.
.cache/ledger-%/pinned.txt: e2e/ledger/python/%.txt
	tools/python/setup
	rm -rf $(@D)
	.venv/bin/pip install --quiet --disable-pip-version-check --no-deps --target $(@D) -r $<
	cp $< $@

$(LEDGER_JS): e2e/ledger/js/package-lock.json e2e/ledger/js/story.ts
	npm --prefix e2e/ledger/js ci --ignore-scripts --no-audit --no-fund
	e2e/ledger/js/node_modules/.bin/tsc -p e2e/ledger/js

$(LEDGER_JAVA): e2e/ledger/java/pom.xml e2e/ledger/java/Story.java | needs
	rm -rf $(@D)
	mvn --batch-mode --quiet --strict-checksums -f $< dependency:copy-dependencies '-DoutputDirectory=$(CURDIR)/$(@D)'
	javac -encoding UTF-8 -Xlint:all,-classfile -Werror -cp '$(@D)/*' -d $(@D) e2e/ledger/java/Story.java
