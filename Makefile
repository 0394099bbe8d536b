# Needs Go, gcc, make and git; bench also needs the Python of .python-version. Every other tool is built from the versions that tools/go.mod pins.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := help

# All targets compile with the same flags, so that each finds the others' packages in Go's build cache. -trimpath shares them between clones,
# too. Without debugging information, which no target links, and with fewer garbage collections, the compiler needs a third less time.
export GOFLAGS := $(strip $(shell go env GOFLAGS) -trimpath -gcflags=all=-dwarf=false)
GO = GOGC=400 go
# For go run and go test: GOGC is not meant for the program.
EXEC = -exec='env -u GOGC'

# Whatever a test names, nothing asks a metadata address for credentials.
export AWS_EC2_METADATA_DISABLED := true
export NO_GCE_CHECK := true

MODULES := . bench test/browser
LINTER = GOMEMLIMIT=6GiB GOGC=400 "$$(GOWORK=off $(GO) tool -modfile=$(CURDIR)/tools/go.mod -n golangci-lint)"

FUZZTIME ?= 10s
SIZE     ?= 1GB
ROUNDS   ?= 2
BASE     ?=
RUN      ?=
FULL     ?=
SEED     ?=
SCALE    ?= 1
PREFIX   ?= /usr/local
DESTDIR  ?=

.PHONY: help example build install uninstall dist image fmt lint test test-all test-integration test-peers test-browser test-bench race race-core race-cluster race-services
.PHONY: test-posix test-purego test-debug test-main-module test-other-modules safeguards libraries machines kernel packages kubernetes airflow fuzz soak bench generate check

# Prints a heading, and the description of each of some targets.
DESCRIBE = @echo '$(1)'; for target in $(2); do \
	printf '  make %-17s %s\n' $$target "$$(sed -n "s/^$$target:.*\#\# //p" Makefile)"; done; echo

help:
	$(call DESCRIBE,Start here,example build test fmt lint)
	$(call DESCRIBE,Before you send a change,test-all generate check)
	$(call DESCRIBE,Parts of make check,test-integration race-core test-purego test-posix test-debug test-bench safeguards)
	$(call DESCRIBE,Long runs and special machines,bench soak fuzz race libraries machines kernel packages kubernetes airflow)
	$(call DESCRIBE,Shipping,install uninstall dist image)

example: ## Count the words of two texts, into /tmp/counts
	FLETCH_OVERWRITE=1 $(GO) run $(EXEC) ./examples/wordcount --input examples/wordcount/texts --output /tmp/counts

build: ## Build ./fletch
	$(GO) build -ldflags='-s -w' -o fletch ./cmd/fletch

TREE = $(DESTDIR)$(PREFIX)
MAN  = $(TREE)/share/man/man1
BASH = $(TREE)/share/bash-completion/completions
ZSH  = $(TREE)/share/zsh/site-functions
FISH = $(TREE)/share/fish/vendor_completions.d

# A running program can be replaced but not overwritten. The program needs cgo to open plugins, so it has that if there is a C compiler.
install: ## Install the program, its manual pages and completions: PREFIX=/usr/local DESTDIR=
	umask 022; mkdir -p $(TREE)/bin $(MAN) $(BASH) $(ZSH) $(FISH); \
	if command -v $$(go env CC) >/dev/null; then export CGO_ENABLED=1; fi; \
	$(GO) build -ldflags='-s -w' -o $(TREE)/bin/.fletch.new ./cmd/fletch; \
	mv $(TREE)/bin/.fletch.new $(TREE)/bin/fletch; \
	$(TREE)/bin/fletch man $(MAN); \
	$(TREE)/bin/fletch completion bash > $(BASH)/fletch; \
	$(TREE)/bin/fletch completion zsh > $(ZSH)/_fletch; \
	$(TREE)/bin/fletch completion fish > $(FISH)/fletch.fish

uninstall: ## Remove what make install has installed: PREFIX=/usr/local DESTDIR=
	rm -f $(TREE)/bin/fletch $(MAN)/fletch.1 $(MAN)/fletch-*.1 $(BASH)/fletch $(ZSH)/_fletch $(FISH)/fletch.fish

dist: ## Make an archive, a .deb and an .rpm for machines like this one, in dist/
	packaging/dist.sh

image: export CGO_ENABLED := 1
image: build ## Make a container image for machines like this one, as dist/fletch-image.tar; needs Debian or Ubuntu
	packaging/image.sh fletch dist/fletch-image.tar

fmt: ## Format the code
	for module in $(MODULES); do (cd $$module && $(LINTER) fmt); done

# Each module is linted in a workspace with the main module. Otherwise the linter would analyse the main module again in each clone.
# The linters and make test-integration set build tags, so lint also checks that the tests compile without them.
lint: ## Check formatting, the layers, the linters' rules and that go.mod is tidy
	$(TEST) ./test/layers
	@work=$$(mktemp -d); trap 'rm -r "$$work"' EXIT; \
	for module in $(MODULES); do ( \
		echo "lint $$module"; cd -P $$module; \
		rm -f "$$work"/go.work*; export GOWORK=$$work/go.work; go work init; go work use '$(CURDIR)' "$$PWD"; \
		$(LINTER) run; \
		GOWORK=off go mod tidy -diff \
	); done
	@linter=$$(GOWORK=off $(GO) tool -modfile=tools/go.mod -n golangci-lint); echo 'lint the POSIX version'; \
	"$$linter" run --build-tags=fletch_posix ./internal/base/sys/platform; \
	GOOS=darwin GOARCH=arm64 "$$linter" run ./internal/base/sys/platform
	@untagged=$$(go list -e -f '{{if .TestGoFiles}}{{.ImportPath}}{{end}}' $(INTEGRATION)); $(GO) list -test -export $$untagged >/dev/null
	! grep -rnE '^\s*go (func\b|[[:alnum:]_.]+\()' --include='*.go' --exclude='*_test.go' master/state internal/driver/control/planlog master/schedule master/lead test/sim || \
		{ echo 'state, planning, schedule, lead and the simulator start no goroutines'; exit 1; }

# The cap limits the memory that linkers and clusters take.
CORES = $$(($$(nproc) > 8 ? 8 : $$(nproc)))

# lint runs vet. Go's cache of test results does not see the sources of programs that a test builds, hence -count=1. Tests wait for timers
# and processes half of the time, so two packages share a core.
TEST = $(GO) test $(EXEC) -count=1 -vet=off -p=$$((2 * $(CORES))) -timeout=30m

# Ends a command with $(TEST), to print each result as it arrives, and then the counts.
TALLY = -json | $(GO) run -C $(CURDIR) ./test/internal/tally

# The packages of make test. The cluster test is last, so that its build of fletch reuses what the others have compiled.
CORE = ./shuffle/... ./master/state ./master/schedule ./internal/base/plan/planner \
	$(addprefix ./internal/base/data/,batch decimal frame gather budget mergesort) \
	./engine/coro ./engine/exec ./engine/internal/hashtable ./engine/internal/operator/... ./engine ./engine/agg \
	./format/textio ./format/csvio ./format/parquetio ./format/internal/lines ./format/internal/parquet \
	./examples/anagrams ./master/lead ./test/sim ./internal/base/sys/vfs/... ./test/runsim/... ./test/smoke

LONG = "$$(sed -n 's/^Test.*/^&$$/p' test/long.txt | paste -sd'|')"

test: ## Test the core, and a cluster whose leader is killed; FULL=1 adds the long cases
	@echo 'Testing the core. The first run also compiles fletch and a plugin, which takes a few minutes.'
	@$(TEST) $(if $(filter 1,$(FULL)),,-short -skip=$(LONG)) $(CORE) $(TALLY)
	@$(if $(filter 1,$(FULL)),,echo 'To run the rest: make test-all')

test-all: ## Run make test FULL=1 and make test-integration; installs what is missing
	@$(MAKE) --no-print-directory --keep-going FULL=1 test test-integration

# The packages that have tests with this tag.
INTEGRATION = $(sort $(dir $(shell grep -rl --include='*_test.go' --exclude-dir=bench '^//go:build integration' .)))

test-integration: ## Test all packages outside the core; needs namespaces, and installs a browser, Python and servers
	test/install-tools.sh
	@$(MAKE) --no-print-directory --keep-going --jobs=1 test-main-module test-other-modules

# Some packages run whole clusters, so fewer run at once than in make test. Those in test/ take the longest, and start first.
test-main-module:
	@others=$$(go list ./test/... ./... | grep -vxF "$$(go list $(CORE))"); \
	$(TEST) -p=$$(($(CORES) + 1)) -timeout=1h -tags=integration ./test/chaos ./test/cluster $$others $(INTEGRATION) $(TALLY)

test-other-modules:
	$(TOGETHER) test-peers test-browser

# Runs targets that each keep only about one core busy.
TOGETHER = +@$(MAKE) --no-print-directory --keep-going --output-sync --jobs=$$(nproc)

test-peers:
	cd bench && $(TEST) -tags=integration -skip=$(CONTESTS) ./...

test-browser:
	cd test/browser && $(TEST) -tags=integration ./...

# These check that the benchmarks run. TestTPCH is not among them, because it checks the engine's answers against DuckDB's.
CONTESTS = '^Test(SmallContests|Base|GoCode|TPCDS|ETL)$$'

test-bench: ## Run the contests of the benchmarks on tiny inputs; needs what test-integration needs
	cd bench && $(TEST) -tags=integration -run=$(CONTESTS) ./...

PUREGO = -tags=purego -gcflags='fletch/...=-dwarf=false -d=checkptr'

test-purego: ## Run random jobs without assembly and tricks, with checkptr; compare the bytes with an ordinary build's
	files=$$(go list -tags=purego -f '{{.ImportPath}} {{.SFiles}}' ./...); ! grep -F '.s]' <<<"$$files"
	digests=$$(mktemp -d); trap 'rm -r "$$digests"' EXIT; \
	$(TEST) $(PUREGO) ./local -run='^Test(Random(Jobs|Groups|Files)|EachStep)$$' -digests="$$digests/purego"; \
	$(TEST) ./local -run='^TestRandomFiles$$' -digests="$$digests/ordinary"; \
	diff "$$digests/ordinary" "$$digests/purego"

# What users can build for macOS.
PORTABLE = ./cmd/fletch ./client ./local ./engine/... ./format/... ./storage/... ./internal/base/files/... ./connector/... ./examples/...

# The tag is in GOFLAGS, so that it also applies to the programs and jobs that the tests build.
POSIX = GOFLAGS="$$GOFLAGS -tags=fletch_posix" $(TEST) -exec=$(CURDIR)/test/without-proc.sh

# These watch the system calls of their own process through /proc.
NEED_PROC = '^Test(OutputIsSyncedStepByStep|LocalOutputIsSynced|LesserFileSystems)$$'

test-posix: ## Compile for macOS, and test the code that it runs on Linux, without /proc; needs namespaces
	GOOS=darwin GOARCH=arm64 CGO_ENABLED=0 $(GO) build $(PORTABLE)
	$(POSIX) -short -skip=$(NEED_PROC) ./internal/base/sys/platform ./internal/base/sys/vfs/... ./internal/base/coord/lease \
		$(addprefix ./internal/base/files/,localfs tempdir provider pathname dirmerge publish listing jobinput)
	$(POSIX) -run='^TestTutorial$$|^TestScripts$$/^(kill|run|signal|pipes|look)$$' ./test/cli/manual ./test/cli/running ./test/cli

test-debug: ## Run the short tests of the main module with coverage, and without optimizations, as for a debugger
	@$(TEST) -short -skip=$(LONG) -cover ./... $(TALLY)
	@$(TEST) -short -skip=$(LONG) -gcflags='-N -l' ./... $(TALLY)

race race-cluster race-services: export GORACE := atexit_sleep_ms=0

# The timers of a synctest bubble share one context of the race detector, which crashes if two cores fire timers that are already due. Any
# code in a bubble may set such timers, hence -cpu=1. The detector does not need goroutines to run in parallel to find their races.
RACE = $(TEST) -race -cpu=1

race: ## Run the tests of the main module with the race detector; needs what test-integration needs
	$(RACE) -tags=integration -timeout=2h ./...

# The detector makes tests that mostly move bytes ten times slower. make race has them.
BULK = 'Damage|Flipped|^TestSpill|^TestPlaces$$|^TestManyCoroutines$$|^TestUploadsLeaveRoomForTheLog$$|^TestBurstOnSmallDisk$$|^TestCallKeepsOrder$$'

race-core: ## Run the tests of the concurrent core with the race detector; installs PostgreSQL if it is missing
	test/install-tools.sh postgres
	$(TOGETHER) race-cluster race-services

race-cluster:
	$(RACE) -p=$$(nproc) -tags=integration -skip=$(BULK) ./worker ./master ./master/internal/replica ./worker/attempt ./shuffle/... ./engine/coro ./internal/base/data/budget ./client \
		./internal/cluster/serve ./internal/base/coord/queue ./format/arrowio/internal/pool

# The names of the tests in some files, as a pattern for -run.
TESTS_IN = "^($$(grep -ohP '^func \KTest\w+' $(1) | sort -u | paste -sd'|'))$$"

race-services: engine/call_test.go connector/postgres/locks_test.go
	@$(RACE) -p=1 -skip=$(BULK) -run $(call TESTS_IN,engine/call*_test.go internal/base/coord/ratelimit/*_test.go) ./engine ./internal/base/coord/ratelimit
	$(RACE) -p=1 -skip=$(BULK) ./worker/internal/saved ./internal/driver/commit/steps ./engine/httpcall ./connector ./connector/connectortest
	@$(RACE) -tags=integration -run $(call TESTS_IN,connector/postgres/locks_test.go) ./connector/postgres

safeguards: ## Show for each safeguard which test fails without it
	go test -tags=integration -count=1 -v -timeout=30m ./test/safeguards -switch

libraries: ## Build and run a plugin that imports the latest versions of popular libraries
	go test -tags=integration,libraries -count=1 -vet=off -timeout=30m ./test/cli -run='^TestLibraries$$'

machines: ## Cut networks and fill disks while jobs run: SEED=1
	go test -tags=machines -count=1 -v -timeout=30m ./test/chaos/machines -seed=$(or $(SEED),1)

kernel: ## Limit jobs with control groups, on an emulated machine; needs Debian
	test/kernel/run.sh

packages: dist ## Make dist/, install it on fresh file systems and run jobs there; needs root
	go test -tags=machines -count=1 -v -timeout=2h ./test/packages

kubernetes: image ## Install the Helm chart on a Kubernetes node of its own, and run jobs there; needs root, Debian and micromamba
	test/kubernetes/run.sh

airflow: ## Retry and redo examples/nightly in Apache Airflow 3, which you install from PyPI: AIRFLOW=/path/to/airflow
	test/install-tools.sh postgres
	go test -tags=integration,soak -count=1 -vet=off -v -timeout=30m ./examples/nightly -run='^TestAirflow$$' -airflow=$(or $(AIRFLOW),airflow)

fuzz: ## Fuzz each decoder for FUZZTIME=10s
	for module in $(MODULES); do (cd $$module && go test -list '^Fuzz' ./... | \
		awk '/^Fuzz/ { names[n++] = $$1 } /^ok/ { for (i = 0; i < n; i++) print $$2, names[i]; n = 0 }' | \
		while read -r package target; do \
			go test -run '^$$' -fuzz "^$$target\$$" -fuzztime $(FUZZTIME) "$$package" < /dev/null; \
		done); done

COMMA := ,
SPACE := $(subst ,, )
RUNS = $(or $(subst $(COMMA),$(SPACE),$(RUN)),kills failpoints failover fencing slow restarts divided flips store calls postgres resume ingest retries schedules runs each-call planted history jobs properties real-stores tables table-writes arm64 newest-go)
STORMS = $(filter-out schedules runs each-call planted history jobs properties real-stores tables table-writes arm64 newest-go,$(RUNS))

# The run simulator uses one core, so this starts a shard of it on each.
SIMULATE = seq $$(nproc) | xargs -P0 -I{} go test ./test/runsim -count=1 -vet=off -timeout=0 -v -shard={} -shards=$$(nproc)

# qemu-user has no seccomp, which these tests need. Nor can an emulated worker start executors, so test/smoke is left out too.
SECCOMP = '|^Test(RefusedRename|AccessWithoutFaccessat2|CopyPermissionsWithoutTheGroup)$$'
ON_ARM64 = CGO_ENABLED=0 GOARCH=arm64 $(TEST) -exec='env -u GOGC $(CURDIR)/test/arm64/qemu.sh' -timeout=0

# Users build their jobs with later versions of Go than go.mod names, whose encoding/json may differ.
NEWEST_GO = newest=$$(go list -m -f '{{.Version}}' go@latest); GOTOOLCHAIN=go$$newest

soak: NEW_SEED := $(or $(SEED),$(shell date +%s))
soak: export FLETCH_TEST_SEED = $(NEW_SEED)
soak: ## Run the randomized tests for several hours, with a new seed: RUN=kills,failover,schedules,... SEED=1 SCALE=1, or JOBS=1 in place of SCALE
	@echo 'SEED=$(NEW_SEED) repeats this run'
	$(if $(filter postgres retries,$(RUNS)),test/install-tools.sh postgres)
	$(if $(STORMS),go test -tags=integration ./test/chaos -count=1 -timeout=0 -v -run='^Test(Storms|Divided|Flips|Store|Calls|Postgres|Resume|Ingest|Retries)$$/^($(subst $(SPACE),|,$(strip $(STORMS))))$$' \
		-seed=$(NEW_SEED) -scale=$(SCALE) $(if $(JOBS),-jobs=$(JOBS)))
	$(if $(filter schedules,$(RUNS)),go test ./test/sim -count=1 -timeout=0 -v -run='^TestSchedules$$' -schedules=10000)
	$(if $(filter runs,$(RUNS)),$(SIMULATE) -run='^Test(Histories|Determinism)$$' \
		$$(awk 'BEGIN { printf "-histories=%d -failures=10", 100000 * $(SCALE) }'))
	$(if $(filter each-call,$(RUNS)),$(SIMULATE) -run='^TestEachCall' -stride=1)
	$(if $(filter planted,$(RUNS)),FLETCH_TEST_SEED=1 go test -tags=integration ./test/safeguards -count=1 -timeout=0 -v -run=Planted -plant)
	$(if $(filter history,$(RUNS)),go test ./test/history -count=1 -timeout=0 -v -duration=10m)
	$(if $(filter jobs,$(RUNS)),go test ./local -count=1 -timeout=0 -v -run='^TestRandom(Groups|Jobs|JobsWithAnySlots|JobsQuarantine|Resume)$$' -jobs=200)
	$(if $(filter jobs,$(RUNS)),go test ./test/joins -count=1 -timeout=0 -v -run='^TestRandom' -graphs=1000)
	$(if $(filter jobs,$(RUNS)),go test ./test/internal/randomjob -count=1 -timeout=0 -v -run='^TestRandom' -jobs=1000)
	$(if $(filter jobs,$(RUNS)),go test -tags=integration ./test/cluster -count=1 -timeout=0 -v -run='^TestRandomJobs$$' -jobs=120)
	$(if $(filter tables,$(RUNS)),test/install-tools.sh spark && go test -tags=spark ./test/tables -count=1 -vet=off -timeout=0 -v -run='^TestHistories$$' -scale=$(SCALE))
	$(if $(filter table-writes,$(RUNS)),test/install-tools.sh spark && go test -tags=spark ./test/tables -count=1 -vet=off -timeout=0 -v -run='^TestWrites' -scale=$(SCALE))
	$(if $(filter real-stores,$(RUNS)),test/install-tools.sh stores && go test -tags=stores ./test/stores -count=1 -vet=off -timeout=0 -v)
	$(if $(filter arm64,$(RUNS)),test/install-tools.sh qemu && go test -tags=soak ./test/arm64 -count=1 -vet=off -timeout=0 -v)
	$(if $(filter arm64,$(RUNS)),@$(ON_ARM64) -short -skip=$(LONG)$(SECCOMP) $(filter-out ./test/smoke,$(CORE)) ./engine/internal/getter $(TALLY))
	$(if $(filter newest-go,$(RUNS)),$(NEWEST_GO) FLETCH_TEST_SEED=1 $(TEST) $(CORE) ./internal/base/data/convert ./format/internal/form ./format/internal/jsontext ./format/jsonio ./connector)
	$(if $(filter properties,$(RUNS)),RAPID_CHECKS=1000 go test -count=1 -vet=off -timeout=0 \
		$$(git grep -lE 'pgregory.net/rapid|fletch/test/seed' -- '*_test.go' ':!test' ':!bench' ':!local' | xargs dirname | sort -u | sed 's|^|./|'))

bench: ## Compare with other engines, plain Go and a cluster: RUN=go,etl,tpch,... SIZE=1GB ROUNDS=2 BASE=COMMIT
	$(if $(findstring postgres,$(RUN)),test/install-tools.sh postgres)
	cd bench && go run ./cmd/bench --size=$(SIZE) --rounds=$(ROUNDS) --base=$(BASE) $(if $(RUN),--run=$(RUN))

generate: ## Generate code
	go generate ./...

# The sums of all files, tracked or not, tell what generate changes, whatever else is uncommitted.
SUMS = git ls-files -z --cached --others --exclude-standard | sort -zu | xargs -0 sha256sum 2>/dev/null || true

check: lint ## Run what continuous integration runs, and generate, test-debug, test-bench and safeguards
	before=$$($(SUMS)); $(MAKE) generate; \
	diff <(echo "$$before") <($(SUMS)) || { echo 'generated code was out of date: commit what changed'; exit 1; }
	$(MAKE) test-all race-core test-purego test-posix test-debug test-bench safeguards
