# Run "make help" to list the targets.

GO   ?= go
LINT ?= $(GO) run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.12.2
export GO

# The linter's cache stores absolute paths, so sharing it between clones would
# break path-based exclusions.
export GOLANGCI_LINT_CACHE ?= $(CURDIR)/.cache/golangci-lint

# The releases to compare with and to upgrade from, newest first. The first release,
# 0.1.0, supports neither; its data is tested in internal/test/releasedata.
BASELINE ?= d1b01c80 ccd718cc 4001e350 73b42ea4 3dd86e94 9bc8fd90 ce73d4f1 a098e0ee d5bda56b
RELEASE := $(firstword $(BASELINE))

# Users import the public modules. The others contain tests and tools.
PUBLIC_MODULES := . ai
MODULES := $(PUBLIC_MODULES) bench bench/peers console/ui console/browser examples/webapp integration outbox/outboxtest scripts/compat

FIRST_TARGETS := demo test test-long fmt lint generate check stress compat bench

describe = awk -F ':.*\#\# ' '/^$(1):.*\#\# / {printf "  %-22s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: help
help: ## list the targets that a contributor needs first
	@$(foreach target,$(FIRST_TARGETS),$(call describe,$(target));)
	@echo 'Run "make help-all" for the others.'

.PHONY: help-all
help-all: ## list all targets
	@$(call describe,[a-z-]+)

# Omitting inlining and debug information shortens the first build.
.PHONY: demo
demo: ## run a sample shop with the web console
	@echo 'Building the demo...'
	@$(GO) -C ai build -gcflags 'all=-l -dwarf=false' -ldflags -w -o ../.cache/demo ./examples/advisordemo
	@.cache/demo

# Static checks and code generation

.PHONY: check
check: lint test test-long compat-newest race ## run the checks required before a commit

.PHONY: fmt
fmt: ## format Go code (gofumpt, gci)
	@set -e; for m in $(MODULES); do (cd $$m && $(LINT) fmt -c $(CURDIR)/.golangci.yml); done

.PHONY: fmt-check
fmt-check: ## fail on unformatted Go code
	@set -e; for m in $(MODULES); do (cd $$m && $(LINT) fmt --diff -c $(CURDIR)/.golangci.yml); done

.PHONY: vet
vet: ## run go vet
	@set -e; for m in $(MODULES); do $(GO) -C $$m vet ./...; done

# Linting a module analyzes all its dependencies again. So only the root and the modules
# whose Go files changed since the release are linted.
CHANGED_MODULES = $(foreach m,$(MODULES),$(if $(filter .,$(m))$(shell \
	git diff --name-only $(RELEASE) -- '$(m)/*.go'; git ls-files --others --exclude-standard -- '$(m)/*.go'),$(m)))

lint_modules = status=0; for m in $(1); do \
	echo "lint $$m"; (cd $$m && $(LINT) run -c $(CURDIR)/.golangci.yml ./...) || status=1; \
done; exit $$status

.PHONY: lint
lint: ## run golangci-lint, with go vet and the formatters, on the changed modules
	@$(call lint_modules,$(CHANGED_MODULES))

.PHONY: lint-all
lint-all: ## run golangci-lint on all modules
	@$(call lint_modules,$(MODULES))

.PHONY: tidy-check
tidy-check: ## fail if a go.mod or go.sum is not tidy
	@set -e; for m in $(MODULES); do $(GO) -C $$m mod tidy -diff; done

.PHONY: typescript
typescript: ## lint and type-check TypeScript files added after 0.2.0 (needs npm)
	@scripts/typescript-check.sh

.PHONY: archtest
archtest: ## check the import, purity and locking rules
	$(GO) test ./internal/test/archtest

.PHONY: generate
generate: ## run go generate
	$(GO) generate ./...

.PHONY: generate-check
generate-check: ## fail if generated files are stale
	@scripts/generate-check.sh

# Tests

TEST := . scripts/compiler-settings.sh && $(GO) test

.PHONY: test
test: ## run the short tests, with CI's faster compiler settings
	$(TEST) ./...

# Naming only these packages saves linking the others.
LONG_PACKAGES = $(shell grep -ls '^func TestLong' $$($(GO) list -f '{{.Dir}}/*_test.go' ./...) | xargs -n 1 dirname | sort -u)

.PHONY: test-long
test-long: ## run the tests named TestLong, which include the regression seeds
	@$(TEST) -timeout 20m -run '^TestLong' $(LONG_PACKAGES)

.PHONY: test-ai
test-ai: ## run the short and the long tests of the ai module
	$(GO) -C ai test -run . ./...

.PHONY: thorough
thorough: ## run all tests with all their rounds and a real disk, except those of sim-fixed, sites-check, order-check, alerts-check, mail-check and limits-check
	ESCAPEMENT_THOROUGH=1 $(GO) test -timeout 30m -skip '^TestLong(Sim|SiteProcesses|Alertmanager|Postfix|LargestRequest|GoroutinePatterns)_' ./...

.PHONY: thorough-ai
thorough-ai: ## like thorough, for the ai module
	ESCAPEMENT_THOROUGH=1 $(GO) -C ai test -timeout 30m ./...

# These packages start no goroutines and are slow under the race detector.
RACELESS := engine engine/cron dag store internal/suggest internal/schedule/ledger internal/schedule/forecast internal/workflow/retryplan internal/test/archtest

# These packages add little concurrency to the ones they use, and take long to build or
# test. CI leaves them to race-extra.
RACE_LATER := cmd/% docs docs/% encryption examples/% offsite service internal/backup/s3 internal/cli internal/commandfile \
	internal/schedule/importer internal/service internal/test/conformance internal/test/releasedata internal/test/soak \
	internal/health internal/message internal/runspec internal/chainid internal/textparse internal/httpbind \
	internal/schedule/schedfile internal/schedule/trigger internal/backup/parts internal/node/nodeerr store/frames

# These packages mostly drive a scheduler from one goroutine, as the API tests do. CI leaves
# their short tests to race-extra, and their long ones run with the others.
RACE_SHORT_LATER := . outbox records recovery schedulertest internal/backup/objstore internal/node/storageops internal/otlp \
	internal/schedule/reconcile internal/test/apitest/combinations internal/test/crashtest internal/test/harness internal/test/sim
race_short_later = $(abspath $(RACE_SHORT_LATER))

TEST_PACKAGES = $(shell $(GO) list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.Dir}}{{end}}' ./...)
concurrent = $(filter-out $(addprefix $(CURDIR)/,$(RACELESS) $(RACE_LATER)),$(1))

# Go 1.26 gives all timers of a synctest bubble one race detector context, and can
# crash if two threads fire them at once. One thread avoids that. Races are still
# found, since the detector tracks synchronization rather than timing.
RACE := CGO_ENABLED=1 $(GO) test -race -cpu 1 -timeout 30m

.PHONY: race
race: ## run the short tests of the concurrent packages under the race detector
	@$(RACE) $(filter-out $(race_short_later),$(call concurrent,$(TEST_PACKAGES)))

.PHONY: race-long
race-long: ## run their long tests under the race detector, except the API tests
	@$(RACE) -run '^TestLong' $(filter-out $(CURDIR)/internal/test/apitest/%,$(call concurrent,$(LONG_PACKAGES)))

.PHONY: race-api
race-api: ## run the long API tests and two simulations under the race detector
	$(RACE) -run '^TestLong' -skip '^TestLongSim_' ./internal/test/apitest/...
	$(RACE) -run '^TestLongSim_(SingleNode|ThreeNodes)$$' ./internal/test/apitest/cluster

.PHONY: race-extra
race-extra: ## run the other packages and the advisor's short tests under the race detector
	@$(RACE) -run . $(filter $(addprefix $(CURDIR)/,$(RACE_LATER)),$(TEST_PACKAGES))
	@$(RACE) $(race_short_later)
	cd ai && $(RACE) .

.PHONY: stress
stress: ## repeat the tests changed since the release, or RUN in PACKAGES, for ROUNDS under load
	$(GO) run ./internal/test/stress -since $(or $(SINCE),$(RELEASE)) -rounds $(or $(ROUNDS),10) -run '$(value RUN)' $(PACKAGES)

.PHONY: browser-short
browser-short: ## run a sample of the browser tests (needs Chromium)
	$(GO) -C console/browser test -count 1 -run '^Test(Pages_Escape|Runs_|Workflow_)' .

.PHONY: webapp
webapp: ## test examples/webapp on SQLite and PostgreSQL (needs PostgreSQL)
	@scripts/webapp-check.sh

.PHONY: modules
modules: ## test the other modules, with Chromium, PostgreSQL and MariaDB if installed
	$(GO) -C scripts/compat test ./...
	$(GO) -C bench/peers test ./...
	$(GO) -C console/ui test ./...
	$(GO) -C console/browser test -count 1 -v ./...
	$(GO) -C outbox/outboxtest test -count 1 -v ./...
	$(GO) -C outbox/outboxtest run ./shop -once
	$(GO) -C integration test -count 1 ./...

.PHONY: schemathesis
schemathesis: ## test the HTTP API against its OpenAPI document, with SEED and EXAMPLES per route (needs Python)
	@scripts/schemathesis/run.sh --seed $(or $(SEED),1) --max-examples $(or $(EXAMPLES),15)

.PHONY: python
python: ## lint, install and test the Python package, and run the worker conformance suite (needs Python and micromamba)
	@scripts/python-check.sh

.PHONY: python-short
python-short: ## like python, with one version of the dependencies and part of the suite
	@scripts/python-check.sh --short

.PHONY: live-model
live-model: ## test the advisor and the agent example against llama.cpp and a small model, in STAGES (needs micromamba)
	@scripts/live-model/run.sh $(STAGES)

.PHONY: examples
examples: ## build and run every example program
	@scripts/examples.sh

# FUZZTIME is the duration per target, such as 1m. By default each target of the
# cron parser, which reads user input, gets ten minutes and the rest share ten.
FUZZTIME ?=
FUZZ     ?= .

.PHONY: fuzz
fuzz: ## run the fuzz targets matching FUZZ, each for FUZZTIME
	@scripts/fuzz.sh "$(FUZZTIME)" "$(or $(FUZZTIME),10m)" "$(FUZZ)"

.PHONY: fuzz-short
fuzz-short: ## run each fuzz target for a few seconds
	@FUZZ_DEPENDENCIES=0 scripts/fuzz.sh "$(or $(FUZZTIME),2s)" "$(or $(FUZZTIME),5s)" "$(FUZZ)"

# Kills of a single node. Each kind of file corruption gets a quarter as many.
CRASH_ROUNDS ?= 300
# Faults injected into a three-process cluster.
CLUSTER_ROUNDS ?= 100
# Kills of an outbox relay, its scheduler or its database, per database engine.
OUTBOX_ROUNDS ?= 200

.PHONY: crash
crash: ## inject crashes, pauses, full disks and corruption into real processes
	ESCAPEMENT_CRASH_ROUNDS=$(CRASH_ROUNDS) $(GO) test -count 1 -timeout 2h -v ./internal/test/crashtest
	ESCAPEMENT_CLUSTER_ROUNDS=$(CLUSTER_ROUNDS) $(GO) test -count 1 -timeout 2h -v ./internal/test/harness
	ESCAPEMENT_OUTBOX_ROUNDS=$(OUTBOX_ROUNDS) $(GO) -C outbox/outboxtest test -count 1 -timeout 2h -v -run '[kK]illed'

# By default the simulator runs for three minutes, starting from a time-based
# seed. It stops at the first failure.
HOURS ?=
SEED  ?=

.PHONY: sim
sim: ## explore new simulator seeds for HOURS, starting at SEED
	ESCAPEMENT_SEED=$(SEED) ESCAPEMENT_SIM_FOR_MINUTES=$(if $(HOURS),$(shell expr $(HOURS) '*' 60),3) \
		$(GO) test -count 1 -timeout 0 -failfast -v -run '^TestLongSim_' ./internal/test/apitest/cluster

.PHONY: sim-fixed
sim-fixed: ## simulate fixed seeds and every seed that has found a bug
	ESCAPEMENT_THOROUGH=1 ESCAPEMENT_SEED=1 \
		$(GO) test -count 1 -timeout 0 -failfast -v -run '^TestLongSim_' ./internal/test/apitest/cluster

# The combination test keeps going after a failure and ends with a summary.
MINUTES   ?= 3
PROCESSES ?= 2

.PHONY: combinations
combinations: ## explore new combinations of options for MINUTES, starting at SEED
	ESCAPEMENT_SEED=$(SEED) ESCAPEMENT_COMBINATIONS_MINUTES=$(MINUTES) ESCAPEMENT_COMBINATIONS_PROCESSES=$(PROCESSES) \
		ESCAPEMENT_COMBINATIONS_REPORTS=$(CURDIR)/.cache/combinations \
		$(GO) test -count 1 -timeout 0 -v -run '^TestCombinations_Explore$$' ./internal/test/apitest/combinations

# Each mutant keeps a core busy, and has a time limit.
.PHONY: sim-mutants
sim-mutants: ## verify that the simulator detects injected bugs
	ESCAPEMENT_MUTANTS=1 $(GO) test -count 1 -timeout 2h -parallel $$(getconf _NPROCESSORS_ONLN) -v -run '^TestMutants' ./internal/test/sim

# The scenarios mostly wait, so all six run at once.
.PHONY: sites-check
sites-check: ## cut links and kill the processes of a hub and its sites, with SEED
	ESCAPEMENT_THOROUGH=1 ESCAPEMENT_SEED=$(SEED) $(GO) test -count 1 -timeout 20m -parallel 6 -v -run '^TestLongSiteProcesses_' ./service

.PHONY: network-check
network-check: ## run a cluster under network faults in its own namespaces, or only SCENARIOS; needs root
	GO=$(GO) scripts/network-check/run.sh $(RELEASE) $(SCENARIOS)

.PHONY: deploy-check
deploy-check: ## deploy one server 100 times under requests, or DEPLOYS times, or only SCENARIOS; needs root
	GO=$(GO) scripts/deploy-check/run.sh $(SCENARIOS)

SOAK ?= 1h

.PHONY: soak
soak: ## run four nodes and remote workers under a random mix for SOAK, and check for leaks
	ESCAPEMENT_SOAK=$(SOAK) ESCAPEMENT_SOAK_PROFILES="$(CURDIR)/.cache/soak" ESCAPEMENT_SEED=$(SEED) $(GO) test -count 1 -timeout 0 -v -run '^TestLongSoak_' ./internal/test/soak

# Compatibility and releases (docs/compatibility.md, docs/releasing.md)

# STEPS selects among those in .ci/run.
.PHONY: release-check
release-check: ## run the checks that CI leaves out, or only STEPS
	bash .ci/run $(or $(STEPS),--release)

.PHONY: compat
compat: ## fail on changes that break a release in BASELINE
	@$(MAKE) --no-print-directory --keep-going compat-contracts compat-behavior compat-self-test

.PHONY: compat-newest
compat-newest: ## like compat, with few programs and for the newest release only, which passed it for the others
	@$(MAKE) --no-print-directory --keep-going compat-contracts compat-behavior BASELINE=$(RELEASE) PROGRAMS=50

.PHONY: compat-contracts
compat-contracts: ## compare the APIs, metrics, log replay and frozen files with each release in BASELINE
	@status=0; for release in $(BASELINE); do \
		echo "compare with $$release"; \
		$(GO) -C scripts/compat run . -repo "$(CURDIR)" -baseline $$release || status=1; \
	done; exit $$status

PROGRAMS ?= 1000
BEHAVIOR := $(GO) -C scripts/compat run ./behavior -repo "$(CURDIR)"

.PHONY: compat-behavior
compat-behavior: ## compare what PROGRAMS generated programs do with the newest release and the working tree or CANDIDATE, starting at SEED
	@echo "compare behavior with $(RELEASE)"
	@$(BEHAVIOR) -baseline $(RELEASE) -candidate '$(CANDIDATE)' -seed $(or $(SEED),1) -programs $(PROGRAMS)

.PHONY: compat-self-test
compat-self-test: ## verify that those programs find the known regressions of 0.10.0
	@$(BEHAVIOR) -self-test -programs 2000

.PHONY: replay
replay: ## verify that logs of older builds replay identically
	$(GO) test -count 1 -v -run Replay ./schedulertest

.PHONY: upgrade-test
upgrade-test: ## upgrade three nodes and a remote worker from each release in BASELINE under load
	ESCAPEMENT_UPGRADE_FROM='$(BASELINE)' $(GO) test -count 1 -v -run '^TestUpgrade_FromRelease' ./internal/test/harness

.PHONY: upgrade-newest
upgrade-newest: ## like upgrade-test, from the newest release only
	@$(MAKE) --no-print-directory upgrade-test BASELINE=$(RELEASE)

.PHONY: guide-check
guide-check: ## upgrade the setups from the guides of each release in BASELINE (needs Python)
	@scripts/guide-check/run.sh '$(BASELINE)'

.PHONY: python-releases
python-releases: ## run the Python tests of each release in BASELINE against this package (needs Python)
	@scripts/python-releases/run.sh '$(BASELINE)'

# Prints the name of the newest toolchain that matches a version query. The go command
# downloads it on first use.
find_toolchain = $(GO) list -m -f 'go{{.Version}}' go@$(1)

NEWEST_GO ?= latest

.PHONY: newest-go
newest-go: ## run the short tests of the public modules with the newest Go release, or NEWEST_GO
	@set -e; GOTOOLCHAIN=$$($(call find_toolchain,$(NEWEST_GO))); export GOTOOLCHAIN; $(GO) version; \
		status=0; for m in $(PUBLIC_MODULES); do $(GO) -C $$m test ./... || status=1; done; exit $$status

.PHONY: install-check
install-check: ## install HEAD as a user would and run the README program on released data
	@scripts/install-check.sh $(PUBLIC_MODULES)

.PHONY: neighbors-check
neighbors-check: ## upgrade an application that uses common libraries, and check the upgrade notes' requirements
	@set -e; UPGRADE_TOOLCHAIN=$$($(call find_toolchain,$(DIST_GO))); export UPGRADE_TOOLCHAIN; \
		scripts/neighbors-check.sh $(RELEASE) $(PUBLIC_MODULES)

# The platforms whose tests run before a release.
DIST_PLATFORMS ?= linux/amd64 $(TEST_PLATFORMS)

# The archives contain Go's standard library, so they need its security fixes. The default
# is the newest patch of the Go release in go.mod, on which all checks run.
DIST_GO ?= $(shell sed -n 's/^go \([0-9]*\.[0-9]*\).*/\1/p' go.mod)

.PHONY: dist
dist: ## pass vuln-check with the Go version DIST_GO, and build static archives for DIST_PLATFORMS with it, in dist/
	@set -e; GOTOOLCHAIN=$$($(call find_toolchain,$(DIST_GO))); export GOTOOLCHAIN; $(GO) version; \
		($(scan_modules)); scripts/dist.sh dist $(DIST_PLATFORMS)

.PHONY: dist-check
dist-check: ## build and try the archive for this machine only
	@scripts/dist.sh .cache/dist $$($(GO) env GOHOSTOS)/$$($(GO) env GOHOSTARCH)

# HOLD lists MODULE@VERSION pairs to use instead of the newest versions. Those may require
# a newer Go than go.mod does.
.PHONY: latest-check
latest-check: ## build and test a copy of the public modules with the newest dependencies and NEWEST_GO
	@set -e; GOTOOLCHAIN=$$($(call find_toolchain,$(NEWEST_GO))); export GOTOOLCHAIN; $(GO) version; \
		scripts/latest-check.sh $(HOLD)

GOVULNCHECK ?= $(GO) run golang.org/x/vuln/cmd/govulncheck@v1.10.0
# Offline, use file:// and the directory data/osv of the module golang.org/x/vulndb.
VULNDB ?= https://vuln.go.dev

scan_modules = status=0; for m in $(PUBLIC_MODULES); do \
	$(GOVULNCHECK) -C $$m -db $(VULNDB) -scan package ./... || status=1; \
done; exit $$status

.PHONY: vuln-check
vuln-check: ## fail if a package that the public modules import has a vulnerability in VULNDB
	@$(scan_modules)

TYPECHECK_PLATFORMS ?= darwin/arm64 windows/amd64 freebsd/amd64 linux/arm linux/riscv64

# raft-boltdb does not compile for riscv64. The check fails if another package imports it there.
.PHONY: typecheck
typecheck: ## type-check the code and tests of the public modules for TYPECHECK_PLATFORMS
	@$(GO) run ./internal/test/typecheck -modules '$(PUBLIC_MODULES)' -skip '/(riscv|loong)64 .*/cluster/boltlog$$' $(TYPECHECK_PLATFORMS)

PLATFORMS ?= windows/amd64 darwin/arm64
# The OpenAI SDK takes minutes to compile per platform, and its importers have
# no platform-specific code. CROSS_SKIP=none includes them.
CROSS_SKIP ?= /ai/(openai|examples|cmd)

# The output is discarded, so optimization is disabled to save time. The test
# harness needs Unix and is excluded.
.PHONY: cross
cross: ## compile the public modules for PLATFORMS
	@set -e; for p in $(PLATFORMS); do for m in $(PUBLIC_MODULES); do \
		echo "build $$m for $$p"; \
		export CGO_ENABLED=0 GOOS=$${p%/*} GOARCH=$${p#*/}; \
		packages=$$($(GO) -C $$m list -f '{{if .GoFiles}}{{.ImportPath}}{{end}}' ./... | grep -vE '/internal/test/|$(CROSS_SKIP)'); \
		$(GO) -C $$m build -gcflags 'all=-N -l -dwarf=false' $$packages; \
	done; done

TEST_PLATFORMS ?= linux/386 linux/arm64

.PHONY: platforms
platforms: ## run the platform-dependent tests, or all of PACKAGES, on TEST_PLATFORMS (needs qemu-user)
	@scripts/platforms.sh $(TEST_PLATFORMS)

.PHONY: arm-check
arm-check: ## like platforms, on 32-bit ARM (needs qemu-user)
	@scripts/platforms.sh linux/arm

.PHONY: wine-check
wine-check: ## like platforms, for Windows, and kill and restart the tutorial's program (needs Wine 10)
	@scripts/platforms.sh windows/amd64

.PHONY: portable-check
portable-check: ## replace Linux's files with the portable ones, and run the short tests of their packages, or of PACKAGES
	@scripts/portable.sh $(PACKAGES)

.PHONY: actions-check
actions-check: ## validate the GitHub workflows (needs actionlint)
	actionlint .github/workflows/*.yml

# Deployment files (docs/deployment.md)

.PHONY: alerts-check
alerts-check: ## test the Prometheus alerting rules, and alerts with a private Alertmanager on loopback (needs promtool and prometheus-alertmanager)
	promtool test rules deploy/monitoring/rules_test.yaml
	ESCAPEMENT_THOROUGH=1 $(GO) test -count 1 -timeout 25m -run '^TestLongAlertmanager_' ./console

.PHONY: order-check
order-check: ## replay each pattern of goroutines in 1,000 workflows on one CPU, and check their payments
	ESCAPEMENT_THOROUGH=1 $(GO) test -count 1 -timeout 25m -v -run '^TestLongGoroutinePatterns_' ./internal/test/apitest/replay

.PHONY: limits-check
limits-check: ## send the largest request of every route and RPC to a node with 1 GiB of memory (needs Linux)
	ESCAPEMENT_THOROUGH=1 $(GO) test -count 1 -timeout 25m -v -run '^TestLongLargestRequest_' ./cmd/escapement

.PHONY: mail-check
mail-check: ## send alerts through a private Postfix on loopback (needs Postfix and root)
	ESCAPEMENT_THOROUGH=1 $(GO) test -count 1 -timeout 25m -run '^TestLongPostfix_' ./cmd/escapement

.PHONY: otel-check
otel-check: ## export telemetry through an OpenTelemetry Collector, built from source, on loopback (needs Python)
	@scripts/collector/check.sh

.PHONY: image-check
image-check: ## build the container image with PODMAN_BUILD_FLAGS and run a cluster (needs Podman)
	@scripts/image-check.sh $(PODMAN_BUILD_FLAGS)

.PHONY: kubernetes-check
kubernetes-check: ## validate the manifests (needs etcd, kube-apiserver, kubectl and the file KEDA_CRDS)
	@scripts/kubernetes-check.sh

.PHONY: kubernetes-scenarios
kubernetes-scenarios: ## run SCENARIOS (or --help) with IMAGE on the cluster TEST_CONTEXT, whose node port 30080 is at NODE_URL
	@python3 -B scripts/kubernetes-scenarios/run.py $(SCENARIOS) --context '$(TEST_CONTEXT)' --image '$(IMAGE)' --url '$(NODE_URL)'

# Benchmarks and documentation

BENCH ?= .

.PHONY: bench
bench: ## run the benchmarks matching BENCH; by default also the programs in bench/
	@scripts/bench.sh full "$(BENCH)"

.PHONY: bench-once
bench-once: ## run each benchmark once as a smoke test
	@scripts/bench.sh once "$(BENCH)"

.PHONY: docs
docs: ## build the manual as a site in dist/manual, and check its links (needs Python and micromamba)
	@scripts/manual/build.sh

# How long the demo accumulates history before the screenshots are taken.
LIVES ?= 10m

.PHONY: screenshots
screenshots: ## capture the console screenshots for the documentation (needs Chromium)
	$(GO) build -o $(CURDIR)/console/browser/demo ./examples/demo
	$(GO) -C console/browser run ./screenshots -demo $(CURDIR)/console/browser/demo -to $(CURDIR)/docs/pictures -lives $(LIVES)
	rm $(CURDIR)/console/browser/demo
