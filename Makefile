# Each target is lines that can be typed by hand. `make help` lists those that have a comment after ##.
export CGO_ENABLED ?= 0
GO            ?= go
# Everything compiles with the same flags, also inside tests, so that Go's cache has each package
# once. Debug information and the compiler's own garbage collection are a third of the compile time.
ifeq ($(findstring -trimpath,$(GOFLAGS)),)
export GOFLAGS := $(shell $(GO) env GOFLAGS) -trimpath -gcflags=all=-dwarf=false '-toolexec=env GOGC=400 GOMEMLIMIT=2GiB'
endif
GOLANGCI_LINT ?= .cache/golangci-lint-v2.16.0/golangci-lint
GOVULNCHECK   ?= golang.org/x/vuln/cmd/govulncheck@v1.11.0
export CORES  ?= $(shell nproc)
FUZZTIME      ?= 30s
CHAOS_TIME    ?= 5m
CHAOS_NODES   ?= 3
CHAOS_SEED    ?= 0
CHAOS_FLAGS   ?= -election 2s -strict
SOAK_FLAGS    ?=
SEEDS         ?= 2000
HOSTILE_FLAGS ?=
CCF_JOBS      ?= 3
YEAR_SEEDS    ?= 1-20
YEAR_EVENTS   ?= 15
# Three seeds keep a CPU busy. With many more, nodes miss their timeouts.
YEAR_PARALLEL ?= 6
YEAR_PLAN     ?=
# The directory with the binaries of the last release. Without it, make year builds them once.
YEAR_OLD      ?=
YEAR           = $(SEARCH) -parallel $(YEAR_PARALLEL) ./e2e/year
# tools/check/stages/release-check reads these sizes.
SIZES          = FUZZTIME SEEDS HOSTILE_FLAGS YEAR_SEEDS YEAR_EVENTS YEAR_PARALLEL CHAOS_TIME CHAOS_SEED CHAOS_FLAGS SOAK_FLAGS BENCH_FLAGS CCF_JOBS
# $(call check,SUITE,VARIABLES) starts tools/check. Not by go run, which would not pass on a signal.
check          = $(GO) build -o .cache/tools/ ./tools/check && \
                 exec env $(foreach name,$(2),$(name)='$($(name))') .cache/tools/check -suite $(1) -only '$(ONLY)' -skip '$(SKIP)'
# Another version of Go makes a release with other bytes. .github/actions/setup names the same version.
RELEASE_GO    ?= go1.27.5
OUT           ?= dist
KEY           ?=
URL           ?=
# Not from the environment, where it may be meant for another project: tests would push their images.
REGISTRY       =
SAMPLE_DEPS    = examples/logging-ts/node_modules/.package-lock.json
EXAMPLE_DEPS   = examples/node_modules/.package-lock.json
TS_PROJECTS    = examples/*/tsconfig.json examples/*/web/tsconfig.json tools/web-api internal/script/db \
                 internal/script/bundle/fetch internal/script/scaffold/templates internal/lab/bench/register
STORIES       ?= .
PACKAGES_DEPS  = e2e/packages/testdata/node_modules/.package-lock.json
CLIENT_DEPS    = clients/typescript/node_modules/.package-lock.json
AZURE_DEPS     = e2e/azure/js/node_modules/.package-lock.json
LEDGER_PYTHON  = .cache/ledger-stable/pinned.txt .cache/ledger-preview/pinned.txt
LEDGER_JS      = e2e/ledger/js/node_modules/.story/story.js
LEDGER_JAVA    = .cache/ledger-java/Story.class
# Code that only computes, in memory of its own, is left out: the detector makes it ten times slower.
# Add no package that uses sync.Map: all would get its unwatched copy, and report false races.
UNWATCHED      = synod/internal/script/js/engine modernc.org/sqlite/lib \
                 $(addprefix crypto/internal/fips140/,nistec nistec/fiat bigmod edwards25519/field mlkem)
RACE           = -race $(UNWATCHED:%='-gcflags=%=-dwarf=false -race=false')
# Go 1.27 compiles unwatched code to allocate small objects without telling the detector. The detector then takes
# an object for the one that was at its address before, and reports a false race.
RACE_ENV       = CGO_ENABLED=1 GOEXPERIMENT=nosizespecializedmalloc
# make check also tests these packages under the race detector.
WATCHED        = ./internal/consensus/... $(addprefix ./internal/store/,ledger kv tree) \
                 $(addprefix ./internal/node/,custody filesync frontend historical httpd) ./internal/script/jobs ./internal/script/bundle ./jsapp
# In CI, these modules are one workspace. Otherwise Synod would be compiled once more as their dependency,
# and the linters would analyse the same libraries for each. The file has its own directory, because Go
# would also apply it to the clones of earlier releases in .cache.
MODULES        = . operator tools/release examples/bank e2e/azure/go tools/peer-load
GO_WORK        = .cache/workspace/go.work
WORKSPACE      = GOWORK='$(CURDIR)/$(GO_WORK)'
PACKAGES      ?= ./...
# These two do not come from the environment, or make check would remember a part that has left tests out.
EXCEPT         =
TIER           = check
TEST_FLAGS    ?=
# Tests wait for their nodes for a part of their time, so three fill two cores.
PARALLEL      ?= $(shell echo $$(($(CORES) * 3 / 2)))
OPERATOR_TAGS ?= $(shell operator/cluster/binaries check && echo e2e)
E2E_DEPS       = $(SAMPLE_DEPS) $(EXAMPLE_DEPS) $(AZURE_DEPS) $(PACKAGES_DEPS)
# $(call test,TIER) is go test. No stage chooses tests by name: see internal/lab/testkit/tier.
# tools/check runs several of these side by side, so each takes only half of the cores for its packages.
test           = SYNOD_TIER=$(1) $(GO) test $(TEST_FLAGS) -vet=off -timeout 60m -p $$((($(CORES) + 1) / 2)) -parallel $(PARALLEL)
SEARCH         = SYNOD_TIER=search $(GO) test -tags e2e -vet=off -count=1 -timeout 0 -v
# $(call except,PATTERNS) is all other packages of PACKAGES. With -e, a broken one fails in go test.
# So does an empty list, for which go test would take the root's package.
except         = $$($(GO) list -e -tags e2e $(PACKAGES) | grep -vxF "$$($(GO) list -e -tags e2e $(1))" || echo no-package-is-left)

# A first build waits for downloads, and for tools that use one core. So its steps run side by side.
ifeq ($(filter-out run build sandbox images,$(or $(MAKECMDGOALS),help)),)
MAKEFLAGS     += -j3
endif

##@ Every day
.PHONY: help run sandbox build images test check lint fmt tidy clean

help:
	@awk -F':.*## ' '/^##@ / { print substr($$0, 5) } /^[a-z][a-z0-9-]*:.*## / { printf "  %-16s%s\n", $$1, $$2 }' Makefile
	@echo 'docs/internals/testing.md has the stages of CI, and each long search.'

run: generate portal examples ## a managed service with its portal, until Ctrl-C
	@echo '==> Compiling synod and its nodes. The first time, this takes some minutes.'
	$(GO) build -o bin/ ./cmd/synod ./cmd/synod-node ./cmd/synod-ledger
	bin/synod server --temp

sandbox: build $(SAMPLE_DEPS) ## an open service with the TypeScript sample
	bin/synod sandbox --app examples/logging-ts

build: generate portal examples ## all binaries into bin/
	@echo '==> Compiling all binaries. The first time, this takes some minutes.'
	$(GO) build -o bin/ ./cmd/... ./examples/...

images: generate portal examples $(GO_WORK) ## container images and the chart; REGISTRY=HOST/PATH pushes them
	@echo '==> Compiling synod, its nodes and the operator. The first time, this takes some minutes.'
	$(GO) build -o bin/ ./cmd/synod ./cmd/synod-node ./cmd/synod-ledger
	$(WORKSPACE) $(GO) -C operator build -o ../bin/ ./cmd/...
	$(WORKSPACE) $(GO) -C tools/release run ./cmd/images -chart -registry '$(REGISTRY)' .cache/images

test: ## the quick tests; needs no root
	@$(call check,test)

check: ## the rest of CI; runs only what has not passed yet
	@$(call check,check)

lint: lint-go lint-scripts lint-typescript ## the linters of Go, TypeScript, shell and Python

fmt: linter ## format the code as lint wants it
	$(GOLANGCI_LINT) fmt
	@if command -v node >/dev/null; then node portal/lint.mjs fix; fi

tidy: generate clients ## rewrite what is made from the code, such as docs/reference and the snapshot of interfaces
	$(GO) -C tools/release mod tidy
	$(GO) -C operator mod tidy
	$(GO) -C examples/bank mod tidy
	$(GO) test -run '^TestReference' ./internal/cli/pagecheck ./internal/node/config ./internal/script/js ./internal/node ./internal/store/tables ./internal/managed/portal ./internal/managed/telemetry -args -update
	$(GO) test -run '^TestSnapshotOfTheOutput$$' ./internal/cli -args -update
	UPDATE_SNAPSHOT=1 node --test clients/typescript/test/snapshot.test.mjs
	tools/python/client snapshot
	$(GO) test ./internal/repocheck -args -update

clean: ## remove what make has made
	rm -rf bin dist .venv .cache workspace

# Parts of the build
.PHONY: generate portal examples clients needs setup ledger-sdks keycloak

# The JavaScript engine, translated to Go, and the web's API for bundles (a second if up to date).
generate:
	@echo '==> Generating the JavaScript engine.'
	$(GO) run ./tools/js-engine
	$(GO) run ./tools/web-api

# The browser portal into internal/managed/portal/dist (nothing to do if up to date); without Node.js it is left out.
portal: $(if $(shell command -v npm),$(CLIENT_DEPS))
	@echo '==> Building the portal.'
	@if command -v node >/dev/null; then node portal/build.mjs; else echo "no Node.js: the portal is left out" >&2; fi

# The example applications that the managed service offers; without Node.js they are left out.
examples: generate $(if $(shell command -v npm),$(EXAMPLE_DEPS))
	@echo '==> Building the example applications.'
	@if command -v npm >/dev/null; then $(GO) run ./tools/example-bundles; else echo "no Node.js: the example applications are left out" >&2; fi

# The TypeScript client, and the verifier that it shares with the Python client.
clients: $(CLIENT_DEPS)
	npm --prefix clients/typescript run -s build

# Tools that make check needs, from the distribution.
needs:
	tools/needs

# The directory .venv with CCF's Python package, for e2e.
setup: needs
	tools/python/setup

# The SDKs of Azure Confidential Ledger, and the programs of e2e/ledger.
ledger-sdks: setup $(LEDGER_JS) $(LEDGER_JAVA)
	@$(MAKE) -s $(LEDGER_PYTHON) # after setup, which may have to fetch Python

# The OpenID provider of e2e/company.
keycloak: needs
	tools/keycloak

# The parts of make test and make check. tools/check/stages says which packages each takes.
.PHONY: check-needs lint-go lint-scripts lint-typescript types unit lifecycle unit-clients unit-portal e2e e2e-portal race-node unit-modules operator-test model left-out

# All that the parts of make check share.
check-needs: needs setup build clients ledger-sdks keycloak $(E2E_DEPS) $(GO_WORK)

lint-go: generate linter $(GO_WORK)
	$(WORKSPACE) GOLANGCI_LINT='$(abspath $(GOLANGCI_LINT))' tools/lint

lint-scripts: $(LEDGER_PYTHON)
	tools/lint-scripts

lint-typescript:
	@if command -v node >/dev/null; then node portal/lint.mjs; else echo "no Node.js: the portal is left out" >&2; fi

# Type checks of the portal and the examples.
types: generate portal $(SAMPLE_DEPS) $(EXAMPLE_DEPS) $(CLIENT_DEPS)
	portal/node_modules/.bin/tsc --noEmit -p portal
	for project in $(TS_PROJECTS); do examples/node_modules/.bin/tsc --noEmit -p $$project || exit; done

# Most tests have a small heap, which Go would collect many times a second. End-to-end tests leave the product as it ships.
unit race race-node: export GOGC = 400

# The Go tests of PACKAGES without EXCEPT, outside e2e. A package whose tests have all run in make test gets its result from Go's cache.
unit: build $(SAMPLE_DEPS) $(if $(filter check,$(TIER)),setup)
	$(call test,$(TIER)) -tags e2e $(call except,./e2e/... $(EXCEPT))

# The end-to-end test without the tag e2e, which needs only bin/.
lifecycle: build $(SAMPLE_DEPS)
	$(call test,test) -count=1 ./e2e

# Type checks and unit tests of the TypeScript and Python clients.
unit-clients: clients
	npm --prefix clients/typescript test
	tools/python/client test

# Unit tests of the portal.
unit-portal: portal
	npm --prefix portal test

# The real binaries, judged by CCF's own Python package, Azure's SDKs and Chromium.
e2e: PACKAGES = ./e2e/...
e2e: needs build clients setup ledger-sdks keycloak $(E2E_DEPS)
	$(call test,check) -tags e2e -count=1 $(call except,./e2e/portal/...)

# One test for two cores: open pages poll, so tests that slow each other down also need more CPU time.
e2e-portal: needs build clients $(SAMPLE_DEPS)
	$(call test,check) -tags e2e -count=1 -parallel $$((($(CORES) + 1) / 2)) ./e2e/portal/...

# Under the detector, all tests of whole nodes would take 14 minutes. The quick ones also join, replicate, retire and recover.
race race-node: export GORACE = atexit_sleep_ms=0
race-node: build $(SAMPLE_DEPS)
	$(RACE_ENV) $(call test,check) -tags e2e -p $(CORES) $(RACE) $(WATCHED)
	$(RACE_ENV) $(call test,test) -tags e2e -p $(CORES) $(RACE) ./internal/node

# The other modules with tests, except the operator's. Go's cache of results watches no file outside a module.
unit-modules: build setup $(GO_WORK)
	export $(WORKSPACE); cd tools/release && $(call test,check) -tags e2e -count=1 ./...
	export $(WORKSPACE); cd examples/bank && $(call test,check) -tags e2e ./...

# The operator's end-to-end tests need a built Kubernetes: see make kube.
operator-test: images
	export $(WORKSPACE); cd operator && $(call test,check) -tags '$(OPERATOR_TAGS)' -count=1 -p $(CORES) ./...

# Spin: the rules of key custody and of successions hold together, and fail without each.
model:
	tools/models

# RESULTS are the outputs of go test -json.
left-out:
	@$(GO) run ./tools/left-out internal/repocheck/testdata/defences.txt $(RESULTS)
	@operator/cluster/binaries check || echo "left out: the operator's end-to-end tests"
	@echo 'left out: the tests for Windows'
	@echo 'left out: the race detector (make race), except on the quick tests of ./internal/node, and on $(WATCHED)'
	@echo 'left out: new seeds and inputs (make hostile chaos fuzz), and make upgrade ccf-suites schemathesis engine-check'

##@ Before a release
.PHONY: release-check release-status long race year upgrade kubernetes bench release

release-check: ## all that CI leaves out; continues where it has stopped
	@$(call check,release-check,$(SIZES))

release-status: ## the results of make release-check so far
	@$(call check,release-check,$(SIZES)) -status

long: needs build clients setup ledger-sdks keycloak $(E2E_DEPS) ## the tests of PACKAGES, at their full size
	SYNOD_SEARCH='make long' $(SEARCH) -timeout 90m $(PACKAGES)

race: export SYNOD_SEARCH = make race
race: race-node ## all unit tests under the race detector
	$(RACE_ENV) $(call test,check) -timeout 2h -p $(CORES) $(RACE) $(call except,./e2e/... $(WATCHED))
	cd operator && $(RACE_ENV) $(call test,check) -p $(CORES) $(RACE) ./...

year: build ## a managed network lives through many faults
	tools/needs year
	old=$(if $(YEAR_OLD),'$(abspath $(YEAR_OLD))',$$(e2e/upgrade/build)) && \
	  $(YEAR) -run '^TestYear$$' -args -seeds $(YEAR_SEEDS) -events $(YEAR_EVENTS) -plan '$(YEAR_PLAN)' -old "$$old"

upgrade: build ## upgrade from the last release, and refuse the one before it
	$(SEARCH) -parallel 1 ./e2e/upgrade
	$(SEARCH) -run '^TestUpgrade' ./e2e/seats

kubernetes: images setup helm $(AZURE_DEPS) ## all tests of the operator on a real Kubernetes
	SYNOD_TIER=search $(GO) -C operator test -tags e2e -count=1 -timeout 60m -p 1 -v -run '$(STORIES)' ./cluster ./e2e

# CCF_BIN=DIR compares with a build of CCF, and BENCH_FLAGS go to synod bench.
bench: build clients setup $(PACKAGES_DEPS) ## measure the speed, beside peers
	tools/bench $(if $(CCF_BIN),--ccf-bin '$(CCF_BIN)') $(BENCH_FLAGS)

# KEY=FILE signs the files and tags the Go module. URL=ADDRESS is where users will find them.
# MAINTAINER='NAME <ADDRESS>' is for the Linux packages.
release: image-parts ## all files of a release into dist/
	GOTOOLCHAIN=$(RELEASE_GO) $(GO) -C tools/release run ./cmd/release -out '$(OUT)' -key '$(KEY)' -url '$(URL)' -maintainer "$$MAINTAINER" $(RELEASE_FLAGS)

# Further stages of make release-check
.PHONY: mutants hostile hostile-mutants verifier-mutants year-mutants fuzz chaos soak ccf-suites schemathesis engine-check image-test release-test benchmarks

# The simulation finds mistakes that are planted in the nodes' code.
mutants: generate
	$(SEARCH) -timeout 40m -run '^TestMutants$$' ./internal/lab/sim

# A hostile host plays SEEDS seeds against nodes on the three simulated platforms in turn, and must learn no secret.
hostile: generate
	$(GO) test -vet=off -count=1 -timeout 0 -v -run '^TestHost' ./internal/lab/hostile -args -seeds $(SEEDS) $(HOSTILE_FLAGS)

# That host finds a leak for each check that is switched off.
hostile-mutants: generate
	$(SEARCH) -timeout 40m -run '^TestMutants$$' ./internal/lab/hostile

# The verifiers' matrix fails for each check that is switched off.
verifier-mutants: needs build clients
	$(SEARCH) -timeout 30m -run '^TestMutants$$' ./e2e/verifiers

# The observer of make year finds each fault that is put back into the server.
year-mutants: build
	tools/needs year
	$(YEAR) -run '^TestMutants$$'

# Every fuzz target for FUZZTIME; FUZZ=PATTERN selects some.
fuzz: generate
	tools/fuzz $(FUZZTIME) '$(FUZZ)'

# CHAOS_NODES processes under faults for CHAOS_TIME; CHAOS_SEED to repeat.
chaos: build setup
	$(SEARCH) -run TestChaos ./e2e/chaos -args \
	  -time $(CHAOS_TIME) -nodes $(CHAOS_NODES) -seed $(CHAOS_SEED) $(CHAOS_FLAGS)

# Ten million mixed requests on three nodes: memory, descriptors and goroutines must stay flat.
soak: build
	$(SEARCH) -timeout 3h -run TestSoak ./internal/lab/bench -args $(SOAK_FLAGS)

# CCF's own suites on our binaries; needs CCF_TREE=<a checkout of CCF>.
ccf-suites: build
	e2e/ccf/run

# Requests generated from the nodes' OpenAPI documents, on three nodes.
schemathesis: build $(SAMPLE_DEPS)
	e2e/openapi/run

# The JavaScript engine is translated to the same bytes again.
engine-check: generate
	$(GO) run ./tools/js-engine -check

# The measured image in QEMU's emulation, and the clouds' templates; STORIES=PATTERN selects some.
image-test: image
	tools/needs image
	$(SEARCH) -timeout 60m -run '$(STORIES)' ./e2e/image ./deploy

# Two releases in different directories have the same bytes; packages install, binaries and images run.
release-test: needs setup build
	SYNOD_TIER=search $(GO) -C tools/release test -tags e2e -vet=off -count=1 -timeout 60m -p 1 -v ./...

# Run make bench, and write the figures and plots into docs/internals/benchmarks.md.
benchmarks:
	$(MAKE) bench BENCH_FLAGS='--page docs/internals/benchmarks.md $(BENCH_FLAGS)'

# What single guides ask for
.PHONY: vulncheck bench-managed linked kube helm kubernetes-shell image-parts image

# Known vulnerabilities in the Go code that ships, with the standard library of releases; needs the internet.
vulncheck: generate
	for module in . operator; do GOTOOLCHAIN=$(RELEASE_GO) $(GO) -C $$module run $(GOVULNCHECK) ./... || exit; done

# The managed service with 100 networks: its API's times, what it costs at rest.
bench-managed: build
	$(GO) test ./internal/managed/azure -run '^$$' -bench HundredNetworks -benchtime 5000x
	$(SEARCH) -timeout 30m -run TestManyNetworks ./e2e/azure

# The table of what synod-node links: our lines, generated ones, and those of each module.
linked: generate
	@GO='$(GO)' tools/linked

# Build Kubernetes for tests, once (about 16 minutes of CPU time).
kube:
	operator/cluster/binaries build

# Build Helm for tests, unless the machine has it (about 3 minutes of CPU time).
helm:
	@command -v helm >/dev/null || [ -x .cache/helm/helm ] || $(MAKE) -C operator helm

# A shell beside a Kubernetes, to try things on.
kubernetes-shell: images
	@$(GO) -C operator run ./cluster/up -images ../.cache/images

# Kernel, firmware and UKI stub of the measured image, from Debian's pinned packages, once.
image-parts:
	tools/image/parts

# The measured image of bin/synod-node, into .cache/image/synod.
image: build image-parts
	rm -rf .cache/image/synod
	bin/synod image build --parts .cache/image/parts --out .cache/image/synod

# Dependencies that the targets above install.
.PHONY: sample linter

# Not by go run, which asks the module proxy each time.
linter: $(GOLANGCI_LINT)

.cache/golangci-lint-%/golangci-lint:
	GOBIN='$(CURDIR)/$(@D)' $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$*

# Each module must also resolve alone, as in a release.
$(GO_WORK): Makefile $(MODULES:%=%/go.mod) | generate
	for module in $(MODULES); do $(GO) -C $$module list -tags e2e -deps -test ./... >/dev/null || exit; done
	mkdir -p $(@D) && rm -f $@
	$(WORKSPACE) $(GO) work init $(MODULES)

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
