# make help lists the targets.

GO     ?= go
LINT   ?= $(GO) run github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.12.2

# The linter remembers its findings by what a package says, but with the paths of the clone that it saw first. In another clone, rules for
# folders would not fit them. So each clone has a memory of its own.
export GOLANGCI_LINT_CACHE ?= $(CURDIR)/.cache/golangci-lint

# The advisor, the benchmarks of the whole system, the build of the console's browser side and the tests with databases are modules
# of their own.
MODULES := . $(patsubst %/go.mod,%,$(wildcard ai/go.mod bench/go.mod console/ui/go.mod console/browser/go.mod outbox/outboxtest/go.mod))

# How long each fuzz target runs, for example FUZZTIME=1m. Empty: ten minutes, shared by all of them, and ten for each of
# the cron parser, which reads what users write.
FUZZTIME ?=
# Which of them run: a regular expression.
FUZZ ?= .
# Which benchmarks run: a regular expression.
BENCH ?= .

CHECKS   := fmt-check vet lint archtest race
# The longest first; test has archtest. One writes into the work tree and one compiles what all others need: .ci/run does nothing beside
# these two.
CI_STEPS := generate-check vet test race modules lint sim fuzz-short bench-once examples fmt-check

.PHONY: help
help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

# Whoever looks at it for the first time waits for the compiler. Without inlining, and without what debuggers read, that takes two thirds.
.PHONY: demo
demo: ## a running shop with its console
	@$(GO) build -gcflags 'all=-l -dwarf=false' -ldflags -w -o .cache/demo ./examples/demo
	@.cache/demo

.PHONY: test
test: ## the short loop: go test ./..., which prints nothing before its slowest package is done, after some quick ones
	$(GO) test ./engine/... ./dag ./store ./worker
	$(GO) test ./...
	$(GO) -C ai test ./...

.PHONY: check
check: $(CHECKS) ## format, vet, lint, archtest and race tests, as CI runs them

.PHONY: fmt
fmt: ## format the code (gofumpt, gci)
	@set -e; for m in $(MODULES); do (cd $$m && $(LINT) fmt -c $(CURDIR)/.golangci.yml); done

.PHONY: fmt-check
fmt-check: ## fail on code that is not formatted
	@set -e; for m in $(MODULES); do (cd $$m && $(LINT) fmt --diff -c $(CURDIR)/.golangci.yml); done

.PHONY: vet
vet: ## go vet
	@set -e; for m in $(MODULES); do (cd $$m && $(GO) vet ./...); done

.PHONY: lint
lint: ## golangci-lint
	@set -e; for m in $(MODULES); do (cd $$m && $(LINT) run -c $(CURDIR)/.golangci.yml ./...); done

.PHONY: archtest
archtest: ## the import table and the length of files
	$(GO) test ./internal/test/archtest

# No race can be in these, which take long under the detector: pure packages have no goroutine, and archtest reads sources.
# Tests that CI has play more rounds play them once, in the step test.
RACELESS := engine engine/cron dag store internal/suggest internal/schedule/ledger internal/schedule/forecast internal/test/archtest

.PHONY: race
race: ## the tests under the race detector
	ESCAPEMENT_THOROUGH=once $(GO) test -race $$($(GO) list ./... | grep -vxF $(RACELESS:%=-e github.com/escapement-go/scheduler/%))
	$(GO) -C ai test -race . ./stat

.PHONY: modules
modules: ## the tests in a real browser and with real databases, where there are Chromium, PostgreSQL and MariaDB
	$(GO) -C console/ui test ./...
	$(GO) -C console/browser test -count 1 -v ./...
	$(GO) -C outbox/outboxtest test -count 1 -v ./...
	$(GO) -C outbox/outboxtest run ./shop -once

# How long the shop lives before its pictures are taken.
LIVES ?= 10m

.PHONY: screenshots
screenshots: ## take the pictures of the console for the documentation; needs Chromium, and LIVES (10m)
	$(GO) build -o $(CURDIR)/console/browser/demo ./examples/demo
	$(GO) -C console/browser run ./screenshots -demo $(CURDIR)/console/browser/demo -to $(CURDIR)/docs/pictures -lives $(LIVES)
	rm $(CURDIR)/console/browser/demo

.PHONY: generate
generate: ## go generate ./...
	$(GO) generate ./...

.PHONY: generate-check
generate-check: ## fail if go generate changes anything
	@GO="$(GO)" ./scripts/generate-check.sh

.PHONY: fuzz
fuzz: ## each fuzz target for FUZZTIME (default: ten minutes in all, and for each of the cron parser); FUZZ=regexp chooses
	@GO="$(GO)" ./scripts/fuzz.sh "$(FUZZTIME)" "$(or $(FUZZTIME),10m)" "$(FUZZ)"

.PHONY: fuzz-short
fuzz-short: ## each fuzz target for a few seconds, those of the cron parser for half a minute
	@GO="$(GO)" ./scripts/fuzz.sh "$(or $(FUZZTIME),3s)" "$(or $(FUZZTIME),30s)" "$(FUZZ)"

# How many times the process is killed; a quarter as many damages of each kind are done to its files.
CRASH_ROUNDS ?= 300

# How often something is done to three nodes that are processes.
CLUSTER_ROUNDS ?= 100

# How often a relay, its scheduler or its database is killed, for each kind of database.
OUTBOX_ROUNDS ?= 200

.PHONY: crash
crash: ## kill -9, freeze, fill and damage a real process CRASH_ROUNDS times (300), three nodes CLUSTER_ROUNDS (100), the outbox OUTBOX_ROUNDS (200)
	ESCAPEMENT_CRASH_ROUNDS=$(CRASH_ROUNDS) $(GO) test -count 1 -timeout 2h -v ./internal/test/crashtest
	ESCAPEMENT_CLUSTER_ROUNDS=$(CLUSTER_ROUNDS) $(GO) test -count 1 -timeout 2h -v ./internal/test/harness
	ESCAPEMENT_OUTBOX_ROUNDS=$(OUTBOX_ROUNDS) $(GO) -C outbox/outboxtest test -count 1 -timeout 2h -v -run whatever_is_killed

# How many hours are simulated for, and the first seed. Empty: three minutes, and seeds by the clock.
# It ends at the first seed that finds something.
HOURS ?=
SEED  ?=

.PHONY: sim
sim: ## simulate clusters under all kinds of faults, then for HOURS (default: three minutes); SEED=n begins with that seed
	ESCAPEMENT_SEED=$(SEED) ESCAPEMENT_SIM_FOR_MINUTES=$(if $(HOURS),$(shell expr $(HOURS) '*' 60),3) \
		$(GO) test -count 1 -timeout 0 -failfast -v -run '^TestSim_' ./internal/test/apitest/cluster

.PHONY: sim-mutants
sim-mutants: ## have the simulator find out what is wrong with products that lack a guard
	ESCAPEMENT_MUTANTS=1 $(GO) test -count 1 -timeout 2h -v -run '^TestMutants' ./internal/test/sim

.PHONY: replay
replay: ## play what older builds have decided: this one must make the same state of their logs, and decide the same
	$(GO) test -count 1 -v -run Replay ./schedulertest

.PHONY: bench
bench: ## all benchmarks, and the programs of bench/; BENCH=regexp chooses
	@GO="$(GO)" ./scripts/bench.sh full "$(BENCH)"

.PHONY: bench-once
bench-once: ## one pass of each benchmark, to see that they work
	@GO="$(GO)" ./scripts/bench.sh once "$(BENCH)"

.PHONY: examples
examples: ## build every program under examples/ and run it with -once
	@GO="$(GO)" ./scripts/examples.sh

.PHONY: ci-steps
ci-steps:
	@echo $(CI_STEPS)
