# Targets of this module. The Makefile above has builds and tests.
GO  ?= go
OUT ?= ../.cache/manifests
NETWORKS ?= 1000

.PHONY: generate manifests helm bench

generate: ## the code and the definitions of the custom resources, from api/
	$(GO) run sigs.k8s.io/controller-tools/cmd/controller-gen@v0.23.0 object paths=./api/... crd:allowDangerousTypes=false output:crd:dir=chart/crds

manifests: ## the Helm chart and plain manifests into OUT, for the images of make images
	$(GO) run ./internal/chart/pack -out $(OUT) -node $$($(GO) env GOARCH)=../bin/synod-node -ledger $$($(GO) env GOARCH)=../bin/synod-ledger

helm: ## Helm into ../.cache/helm, for the tests of the chart, once (about 3 minutes of CPU time)
	GOBIN='$(abspath ../.cache/helm)' $(GO) install helm.sh/helm/v4/cmd/helm@v4.3.0

bench: ## what NETWORKS networks with simulated nodes cost the operator (up to 20 minutes)
	$(GO) build -trimpath -o ../bin/ ./cmd/synod-operator
	SYNOD_TIER=search $(GO) test -tags e2e -count=1 -timeout 60m -v -exec 'unshare --map-root-user --net' ./e2e/many -args -networks $(NETWORKS)
