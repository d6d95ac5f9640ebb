# Run `make` or `make help` to list the targets.
GO      ?= go
BIN     := bin
OUT     := out
CONSOLE := server/console/web
ROWS    ?= 200000
QUERIES ?= 100000
FUZZTIME ?= 30s
CHAOS   ?= 5m
export CGO_ENABLED := 0
# gRPC's trace pages, which rainsql does not serve, import html/template. That makes the linker keep
# every method of every type and adds 5 MB. Arrow's alternative JSON package takes longer to compile
# than the rest of Arrow.
TAGS    := grpcnotrace,arrow_json_stdlib
# Tests use the same flags as the binary, so each package is compiled only once, even across
# checkouts. Debug information is stripped from the binary anyway, and generating it takes a tenth
# of the compile time.
export GOFLAGS := $(shell $(GO) env GOFLAGS) -trimpath -tags=$(TAGS) -gcflags=all=-dwarf=false
# Without a tag, the Go command derives the version from the commit.
VERSION ?= $(shell git describe --tags --dirty 2>/dev/null)
LDFLAGS := -s -w $(if $(VERSION),-X main.version=$(VERSION))
BUILD   := $(GO) build -buildvcs=auto -ldflags '$(LDFLAGS)'
# Releases and packages use profile-guided optimization. Other builds do not, because it recompiles
# every dependency, which takes minutes.
PGO     := -pgo=cmd/rainsql/release.pgo
PREFIX  ?= /usr/local
DESTDIR ?=

.DEFAULT_GOAL := help

.PHONY: help
help: ## List the targets
	@awk 'BEGIN {FS = ":.*## "} /^[a-z0-9-]+:.*## / {printf "  %-18s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: build
build: ## Build the static binary bin/rainsql
	@mkdir -p $(BIN)
	$(BUILD) -o $(BIN)/rainsql ./cmd/rainsql

.PHONY: run
run: build ## Build, then run a batch query and a streaming query on sample data
	@mkdir -p $(OUT)
	@echo "Generating $(OUT)/signs.csv with $(ROWS) rows of sample data"
	@$(BIN)/rainsql gen signs --rows $(ROWS) -o $(OUT)/signs.csv
	@echo "Running queries/signs/category_counts.rql on it:"
	@sed 's/^/    /' queries/signs/category_counts.rql
	@cd $(OUT) && ../$(BIN)/rainsql --timer --format table --param 'post=Punched Telespar' -f ../queries/signs/category_counts.rql
	@sh internal/tools/stream.sh "$$PWD/$(BIN)/rainsql" $(OUT)

$(BIN)/rainsql:
	@$(MAKE) build

.PHONY: cluster
cluster: build ## Start three local servers with sample data; Ctrl-C stops them
	@sh internal/tools/cluster.sh $(BIN)/rainsql $(OUT)/cluster

# Installation paths.
PROGRAM := $(DESTDIR)$(PREFIX)/bin/rainsql
MANUAL  := $(DESTDIR)$(PREFIX)/share/man/man1/rainsql.1
BASH    := $(DESTDIR)$(PREFIX)/share/bash-completion/completions/rainsql
ZSH     := $(DESTDIR)$(PREFIX)/share/zsh/site-functions/_rainsql
FISH    := $(DESTDIR)$(PREFIX)/share/fish/vendor_completions.d/rainsql.fish

.PHONY: install
install: | $(BIN)/rainsql ## Install the binary, man page and completions under PREFIX (default /usr/local)
	mkdir -p $(dir $(PROGRAM) $(MANUAL) $(BASH) $(ZSH) $(FISH))
	install -m 755 $(BIN)/rainsql $(PROGRAM)
	install -m 644 docs/man/rainsql.1 $(MANUAL)
	$(BIN)/rainsql completion bash > $(BASH)
	$(BIN)/rainsql completion zsh > $(ZSH)
	$(BIN)/rainsql completion fish > $(FISH)

.PHONY: uninstall
uninstall: ## Remove the installed files from PREFIX
	rm -f $(PROGRAM) $(MANUAL) $(BASH) $(ZSH) $(FISH)

.PHONY: packages
ARCH ?= $(shell $(GO) env GOHOSTARCH)
PACKAGE_VERSION ?= $(if $(VERSION),$(shell echo '$(VERSION)' | sed 's/^v//; s/-/+/; s/-/./g'),$(shell git log -1 --format=0.0.0~git%cd.%h --date=format:%Y%m%d 2>/dev/null || echo 0.0.0))
packages: build $(BIN)/nfpm ## Build dist/*.deb and *.rpm for ARCH (default: this machine's)
	@mkdir -p $(OUT)/package dist
	GOOS=linux GOARCH=$(ARCH) $(BUILD) $(PGO) -o $(OUT)/package/rainsql ./cmd/rainsql
	@for shell in bash zsh fish; do $(BIN)/rainsql completion $$shell > $(OUT)/package/rainsql.$$shell || exit 1; done
	@gzip -9n < docs/man/rainsql.1 > $(OUT)/package/rainsql.1.gz
	@sed 's|/usr/local/bin|/usr/bin|; /^# The packages install it/d' deploy/rainsql.service > $(OUT)/package/rainsql.service
	@for kind in deb rpm; do \
		PACKAGE_VERSION='$(PACKAGE_VERSION)' PACKAGE_ARCH=$(ARCH) SOURCE_DATE_EPOCH=$$(git log -1 --format=%ct 2>/dev/null || echo 0) \
		$(BIN)/nfpm package --config deploy/packaging/nfpm.yaml --packager $$kind --target dist/ || exit 1; done

.PHONY: release
# The platforms that make release builds for, and the staging directory for the archives.
PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64
RELEASED  := $(OUT)/release/rainsql-$(PACKAGE_VERSION)
release: build ## Build reproducible archives for Linux, macOS and Windows in dist, with SHA256SUMS
	@rm -rf $(OUT)/release && mkdir -p dist
	@set -e; for platform in $(PLATFORMS); do \
		os=$${platform%/*} arch=$${platform#*/}; to=$(RELEASED)-$$os-$$arch; \
		mkdir -p $$to/completions; \
		echo "Building for $$platform"; \
		GOOS=$$os GOARCH=$$arch $(BUILD) $(PGO) -o $$to/ ./cmd/rainsql; \
		for shell in bash zsh fish; do $(BIN)/rainsql completion $$shell > $$to/completions/rainsql.$$shell; done; \
		cp LICENSE README.md docs/man/rainsql.1 $$to/; \
	done
	$(GO) run ./internal/tools/archives -time $$(git log -1 --format=%ct 2>/dev/null || echo 0) -o dist $(OUT)/release/*
	@cat dist/SHA256SUMS

$(BIN)/nfpm: internal/tools/nfpm/go.mod
	@mkdir -p $(BIN)
	cd internal/tools/nfpm && $(GO) build -o ../../../$(BIN)/nfpm github.com/goreleaser/nfpm/v2/cmd/nfpm

# The concurrent packages, and the concurrent tests in other packages.
RACED  ?= $(shell $(GO) list ./cluster/... | grep -v /state$$) ./connect/follow ./connect/multi ./exec/exchange ./exec/task/...
SCENES ?= ^Test(AppendedTogether|WrittenTogether|BegunAtOnce|SharedSinks|SlicesOnCluster|Remote|Job(Loses|Cancelled|Shown|Panics|AskedAgain)|Sinks$$|SlowReader|ManyWriters|ConcurrentAppends|SmallDisk|TwoWriters|EverythingAtOnce|RoundTrip$$|PiecesInOrder|PiecesWithoutOrder)
# The packages that `make test` runs; CI omits those that `make race` covers. test/clusters is
# listed first because it is the slowest and mostly uses one core.
TESTED ?= ./test/clusters ./...

# Less frequent garbage collection makes tests and compilation about 25% faster.
build generate test test-all race race-all: export GOGC ?= 300

# Many tests wait for servers or timers, so run more of them than there are cores.
AT_ONCE = -p $$(($$(getconf _NPROCESSORS_ONLN) + 1)) -parallel 4

.PHONY: test
test: ## Run the tests
	$(GO) test -vet=off -short $(AT_ONCE) $(TESTED)

.PHONY: test-all
test-all: ## Run the tests, including the slow ones
	$(GO) test -vet=off $(TESTED)

.PHONY: race
race: ## Run the concurrent tests with the race detector (needs a C compiler)
	CGO_ENABLED=1 $(GO) test -race -vet=off -short $(AT_ONCE) $(RACED)
	CGO_ENABLED=1 $(GO) test -race -vet=off -short $(AT_ONCE) -run '$(SCENES)' ./test/clusters ./engine ./sdfs ./sdfs/block ./connect/compress ./connect/write

.PHONY: race-all
race-all: ## Run all tests with the race detector (20 minutes or more)
	CGO_ENABLED=1 $(GO) test -race -timeout 60m ./...

.PHONY: test-arm64
QEMU ?= $(firstword $(shell command -v qemu-aarch64 qemu-aarch64-static 2>/dev/null))
test-arm64: ## Run the query tests for arm64 under qemu-user
	@mkdir -p $(OUT)
	GOARCH=arm64 $(GO) test -vet=off -c -o $(OUT)/logictest.arm64 ./test/logictest
	$(if $(QEMU),GOARCH=arm64 $(GO) test -vet=off -exec $(QEMU) ./expr/vec/simd)
	@sh internal/tools/fused.sh $(OUT)/logictest.arm64
	@if [ -n '$(QEMU)' ]; then cd test/logictest && $(QEMU) ../../$(OUT)/logictest.arm64 -test.short -test.timeout 60m -test.run 'Files|Conformance$$'; \
	else echo 'skipped: qemu-aarch64 is not installed'; fi

.PHONY: other-systems
other-systems: ## Compile the code and tests for Windows and macOS (a few minutes)
	GOOS=windows $(GO) vet ./...
	GOOS=darwin GOARCH=arm64 $(GO) vet ./...

.PHONY: exchange
exchange: $(BIN)/lint ## Test Parquet interoperability with Arrow's implementation, using random tables
	$(GO) vet -tags $(TAGS),foreign -vettool=$(BIN)/lint ./connect/parquet
	$(GO) test -vet=off -tags $(TAGS),foreign -run Foreign ./connect/parquet

.PHONY: goflags
goflags: # prints the compiler flags
	@echo '$(GOFLAGS)'

.PHONY: unraced
unraced: # lists the packages that make race does not cover
	@echo ./test/clusters; $(GO) list ./... | grep -vxF "$$($(GO) list $(RACED))"

.PHONY: differential
differential: ## Compare QUERIES (default 100000) random queries with DuckDB; SEED=0 picks new ones (needs a C compiler)
	cd test/difftest && CGO_ENABLED=1 $(GO) run . -n $(QUERIES) -seed $(or $(SEED),937791) \
		-pass $$(awk '!/^#/ { printf "%s%s", comma, $$1; comma = "," }' explained.txt)

.PHONY: differential-cluster
differential-cluster: ## Compare 5000 random queries on a three-server cluster (10 minutes)
	cd test/difftest && CGO_ENABLED=1 $(GO) run . -cluster 3 -n 5000

.PHONY: differential-streams
differential-streams: QUERIES = 10000
differential-streams: ## Run QUERIES (default 10000) random queries as streams, and compare with bounded results
	cd test/difftest && $(GO) run ./streams -n $(QUERIES)

.PHONY: differential-streams-short
differential-streams-short: ## Run 250 fixed random queries as streams
	cd test/difftest && $(GO) test -vet=off ./streams

.PHONY: differential-short
differential-short: ## Compare 700 random queries with the race detector on
	cd test/difftest && CGO_ENABLED=1 $(GO) test -race -short -vet=off ./...

.PHONY: lint
lint: $(BIN)/lint ## Run the linters, and check package layering and wording
	@$(GO) run ./internal/tools/wording $$(git ls-files '*.go' '*.md' '*.ts' '*.tsx' '*.proto' '*.rql' '*.sh' Makefile)
	$(GO) vet -vettool=$(BIN)/lint ./...
	cd internal/tools/lint && $(GO) vet -vettool=../../../$(BIN)/lint ./...
	cd internal/tools/protogen && $(GO) vet -vettool=../../../$(BIN)/lint ./...
	cd internal/tools/apidiff && $(GO) vet -vettool=../../../$(BIN)/lint ./...
	cd internal/tools/mutants && $(GO) vet -vettool=../../../$(BIN)/lint ./...
	@if command -v cc >/dev/null; then cd test/difftest && CGO_ENABLED=1 $(GO) vet -race -vettool=../../$(BIN)/lint ./...; \
	else echo 'skipping difftest, which needs a C compiler'; fi

$(BIN)/lint: $(wildcard internal/tools/lint/*)
	@mkdir -p $(BIN)
	cd internal/tools/lint && $(GO) build -ldflags '-s -w' -o ../../../$(BIN)/lint .

.PHONY: apidiff
apidiff: $(BIN)/apidiff ## Check that the public Go API is compatible with the releases; RECORD=COMMIT adds a release
	$(BIN)/apidiff $(if $(RECORD),-record $(RECORD))

$(BIN)/apidiff: $(addprefix internal/tools/apidiff/,go.mod go.sum main.go)
	@mkdir -p $(BIN)
	cd internal/tools/apidiff && $(GO) build -ldflags '-s -w' -o ../../../$(BIN)/apidiff .

.PHONY: fmt
fmt: build ## Format the Go code and the queries
	gofmt -w $$(git ls-files '*.go')
	$(BIN)/rainsql fmt -w $$(git ls-files 'queries/*.rql')

.PHONY: generate
generate: $(BIN)/protogen ## Regenerate the function reference, the man page and cluster/api
	$(BIN)/protogen cluster/api $(BIN)/protoc-gen-go $(BIN)/protoc-gen-go-grpc
	$(GO) run ./internal/tools/docgen > docs/FUNCTIONS.md
	$(GO) test ./cmd/rainsql -run TestManPage -rewrite >/dev/null

$(BIN)/protogen: internal/tools/protogen/go.mod internal/tools/protogen/main.go
	@mkdir -p $(BIN)
	cd internal/tools/protogen && $(GO) build -o ../../../$(BIN)/ . google.golang.org/protobuf/cmd/protoc-gen-go google.golang.org/grpc/cmd/protoc-gen-go-grpc

$(CONSOLE)/node_modules/.package-lock.json: $(CONSOLE)/package-lock.json
	cd $(CONSOLE) && npm ci --silent

.PHONY: console
console: $(CONSOLE)/node_modules/.package-lock.json ## Build the embedded web console from server/console/web (needs Node.js 20)
	node $(CONSOLE)/build.js

.PHONY: console-check
console-check: build $(CONSOLE)/node_modules/.package-lock.json ## Lint and test the console, and check that its committed build is current
	cd $(CONSOLE) && npm run --silent check
	@rm -rf $(OUT)/console
	node $(CONSOLE)/build.js $(OUT)/console
	diff -r $(OUT)/console server/console/assets || { echo 'server/console/assets is out of date: run make console'; exit 1; }
	cd $(CONSOLE) && RAINSQL_PROGRAM=$(abspath $(BIN))/rainsql npm run --silent test:browser

.PHONY: console-live
console-live: build $(CONSOLE)/node_modules/.package-lock.json ## Check that live console pages do not leak memory over MINUTES (default 60; needs Chromium)
	cd $(CONSOLE) && LIVE_MINUTES=$(or $(MINUTES),60) RAINSQL_PROGRAM=$(abspath $(BIN))/rainsql npx vitest run --disable-console-intercept test/browser/live_pages.test.ts

.PHONY: console-pictures
console-pictures: build $(CONSOLE)/node_modules/.package-lock.json ## Regenerate the console screenshots (needs Chromium)
	cd $(CONSOLE) && PICTURES=$(abspath docs/pictures) RAINSQL_PROGRAM=$(abspath $(BIN))/rainsql npx vitest run test/browser/pictures.test.ts

.PHONY: pictures
pictures: build ## Regenerate the terminal screenshots
	$(GO) run ./internal/tools/pictures $(BIN)/rainsql docs/pictures

.PHONY: golden
golden: ## Regenerate the expected output of the golden tests; review the diff
	$(GO) test ./test/logictest ./parser ./parser/format ./planner/analyze ./planner/dag ./planner/optimize ./connect/formats ./connect/arrowipc ./connect/parquet ./queries ./docs ./sdfs ./sdfs/block ./sdfs/wal -rewrite

.PHONY: fuzz
fuzz: ## Fuzz each target for FUZZTIME (default 30s)
	@GO="$(GO)" FUZZTIME="$(FUZZTIME)" sh internal/tools/fuzz.sh

# The packages that make mutants mutates, if they are part of the binary, and the tests that it
# runs.
MUTATED ?= ./exec/... ./planner/... ./expr/... ./connect/... ./engine/... ./cluster/queryjobs/... ./sdfs/...
TESTS   ?= ./...
.PHONY: mutants
mutants: $(BIN)/mutants ## Plant COUNT (default 300) small bugs and list those that no test finds (15 minutes)
	$(BIN)/mutants -n $(or $(COUNT),300) -seed $(or $(SEED),1) -tags $(TAGS) -tests '$(TESTS)' \
		$$($(GO) list $(MUTATED) | grep -xF "$$($(GO) list -deps ./cmd/rainsql)")

$(BIN)/mutants: $(wildcard internal/tools/mutants/*)
	@mkdir -p $(BIN)
	cd internal/tools/mutants && $(GO) build -o ../../../$(BIN)/mutants .

.PHONY: bench
bench: build ## Compare with DuckDB and Polars, and write bench/engines/RESULTS.md; QUICK=1 is faster (needs Python 3)
	sh bench/engines/install.sh
	bench/engines/work/venv/bin/python bench/engines/run.py $(BIN)/rainsql $(if $(QUICK),--quick)
	$(MAKE) bench-standard $(if $(QUICK),ARGS='--suites tpcds --runs 1')

.PHONY: bench-standard
bench-standard: build ## Compare ClickBench and TPC-DS with DuckDB, and write bench/standard/RESULTS.md; takes ARGS (needs Python 3.10)
	sh bench/standard/install.sh
	bench/standard/work/venv/bin/python bench/standard/run.py $(BIN)/rainsql $(ARGS)

.PHONY: pgo-profile
pgo-profile: ## Record the profile that release builds are optimized for (run make bench-standard first)
	@mkdir -p $(OUT)
	$(GO) test -run '^$$' -bench QueryDirectory -benchtime 2x -o $(OUT)/bench.test -cpuprofile $(OUT)/cpu.prof \
		./bench -query-dir $(CURDIR)/bench/standard/work/tpcds
	$(GO) tool pprof -proto -output cmd/rainsql/release.pgo $(OUT)/bench.test $(OUT)/cpu.prof

.PHONY: bench-parts
bench-parts: ## Run the Go microbenchmarks
	$(GO) test -run '^$$' -bench . -benchmem ./bench ./connect/... ./expr/... ./parser/... ./sdfs/...

.PHONY: chaos
chaos: ## Inject each kind of fault into real servers for CHAOS (default 5m), and check 200 histories for linearizability (90 minutes; needs root)
	$(GO) test -count=1 -v -timeout 24h ./test/clusters/process -chaos $(CHAOS)
	$(GO) test -count=1 -timeout 1h ./test/clusters -run 'Linearizable|Epochs$$' -histories 100

.PHONY: scale
scale: ## Measure SERVERS (default 1000) simulated servers and FILES (default 10 million) files (30 minutes, 24 GB)
	GOGC=40 GOMEMLIMIT=18GiB $(GO) test -count=1 -v -timeout 24h ./test/clusters -run 'Scale$$' -scale $(or $(SERVERS),1000)
	$(GO) test -count=1 -v -timeout 24h ./sdfs/namespace -run 'Scale$$' -scale-files $(or $(FILES),10000000)

.PHONY: damage
damage: ## Corrupt a byte in a server's data directory CHANGES times (default 500), and check that no file is lost (1 hour)
	$(GO) test -count=1 -v -timeout 24h ./test/clusters/process -run ChangedBytes -changes $(or $(CHANGES),500) -change-seed $(or $(SEED),1)

PYTHON_ENV = $(abspath $(BIN))/python
# The benchmark scripts that are linted too, relative to bench/flink.
TYPED_BENCH = --config pyproject.toml *.py ../spark/nexmark_streams.py ../standard/*.py
.PHONY: python
python: build ## Build the Python wheel into dist, then lint and test it (needs Python 3.10)
	@test -x $(PYTHON_ENV)/bin/pip || python3 -m venv $(PYTHON_ENV)
	rm -f dist/rainsql-*.whl
	RAINSQL_PROGRAM=$(abspath $(BIN))/rainsql $(PYTHON_ENV)/bin/pip wheel --quiet --disable-pip-version-check --no-deps --wheel-dir dist ./python
	$(PYTHON_ENV)/bin/pip install --quiet --disable-pip-version-check --force-reinstall --no-deps dist/rainsql-*.whl
	$(PYTHON_ENV)/bin/pip install --quiet --disable-pip-version-check "rainsql[dev] @ file://$$(ls $(CURDIR)/dist/rainsql-*.whl)" hatchling
	cd python && $(PYTHON_ENV)/bin/ruff check . && $(PYTHON_ENV)/bin/ruff format --check . && $(PYTHON_ENV)/bin/mypy && $(PYTHON_ENV)/bin/pytest -q
	cd bench/flink && $(PYTHON_ENV)/bin/ruff check $(TYPED_BENCH) && $(PYTHON_ENV)/bin/ruff format --check $(TYPED_BENCH) && $(PYTHON_ENV)/bin/mypy
	cd bench/flink && $(PYTHON_ENV)/bin/mypy ../standard/*.py

.PHONY: clients
CLIENTS = $(abspath $(BIN))/clients
clients: build ## Test PostgreSQL clients: psql, Python drivers, dbt, ibis and postgres_fdw, plus Node.js and JDBC if npm and Maven are installed
	@test -x $(CLIENTS)/bin/pip || python3 -m venv $(CLIENTS)
	$(CLIENTS)/bin/pip install --quiet --disable-pip-version-check -r test/pgclients/requirements.txt
	@if command -v npm >/dev/null && ! test -d $(CLIENTS)/node_modules; then cd $(CLIENTS) && npm install --silent pg pg-cursor; fi
	@if command -v mvn >/dev/null && ! ls $(CLIENTS)/postgresql-*.jar >/dev/null 2>&1; then \
		mvn -q dependency:copy -Dartifact=org.postgresql:postgresql:42.7.4 -DoutputDirectory=$(CLIENTS); fi
	cd test/pgclients && $(CLIENTS)/bin/ruff check . && $(CLIENTS)/bin/ruff format --check . && $(CLIENTS)/bin/mypy
	cd test/pgclients && RAINSQL_PROGRAM=$(abspath $(BIN))/rainsql PGCLIENTS=$(CLIENTS) $(CLIENTS)/bin/python -B -m pytest -q -p no:cacheprovider

FLIGHT_ENV  = $(abspath $(BIN))/flightclients
FLIGHT_JDBC = $(FLIGHT_ENV)/flight-sql-jdbc-driver-18.3.0.jar
$(FLIGHT_ENV)/ready: test/flightclients/requirements.txt
	python3 -m venv $(FLIGHT_ENV)
	$(FLIGHT_ENV)/bin/pip install --quiet --disable-pip-version-check -r $<
	@touch $@

$(FLIGHT_JDBC): $(FLIGHT_ENV)/ready
	mvn --quiet --batch-mode dependency:copy -Dartifact=org.apache.arrow:flight-sql-jdbc-driver:18.3.0 -DoutputDirectory=$(FLIGHT_ENV)
	@touch $@

.PHONY: flight-clients
flight-clients: build $(FLIGHT_JDBC) ## Test Flight SQL with ADBC, Polars, pandas and JDBC (needs Python 3.10, Java 17 and Maven)
	cd test/flightclients && $(FLIGHT_ENV)/bin/ruff check . && $(FLIGHT_ENV)/bin/ruff format --check . && $(FLIGHT_ENV)/bin/mypy
	cd test/flightclients && RAINSQL=$(abspath $(BIN))/rainsql FLIGHT_JDBC_DRIVER=$(FLIGHT_JDBC) $(FLIGHT_ENV)/bin/pytest -q

.PHONY: bench-flight
bench-flight: build $(FLIGHT_ENV)/ready ## Compare reading a million rows over Flight SQL with reading the file (needs Python 3.10)
	RAINSQL=$(abspath $(BIN))/rainsql $(FLIGHT_ENV)/bin/python test/flightclients/speed.py

$(BIN)/versitygw:
	GOFLAGS= GOBIN=$(abspath $(BIN)) $(GO) install github.com/versity/versitygw/cmd/versitygw@v1.8.0

.PHONY: s3
S3_SERVERS ?= $(BIN)/versitygw $(shell command -v rclone; command -v moto_server)
s3: $(filter $(BIN)/versitygw,$(S3_SERVERS)) ## Run the S3 tests against versitygw, and rclone or moto_server from PATH; S3_SERVERS lists others
	@test $(words $(S3_SERVERS)) -gt 1 || { echo 'install rclone or moto[server] for a second implementation'; exit 1; }
	RAINSQL_TEST_S3=$$(echo $(abspath $(S3_SERVERS)) | tr ' ' :) $(GO) test -vet=off -count=1 -v -timeout 1h -run '^TestS3' ./engine

.PHONY: objects
objects: $(BIN)/versitygw ## Kill clients, servers and an S3 server during writes, KILLS times each (default 100; 20 minutes)
	RAINSQL_TEST_S3=$(abspath $(BIN))/versitygw RAINSQL_TEST_KILLS=$(or $(KILLS),100) $(GO) test -count=1 -v -timeout 2h -run 'Objects' ./test/clusters/process

$(BIN)/kafka: test/services/pom.xml
	rm -rf $@ $@.new
	mvn --quiet --batch-mode --file $< dependency:copy-dependencies -DoutputDirectory=$(abspath $@).new
	mv $@.new $@

.PHONY: pipelines
pipelines: $(BIN)/kafka ## Test the Kafka and PostgreSQL connectors with a real broker (needs PostgreSQL, Java 17 and Maven)
	RAINSQL_TEST_KAFKA=$(abspath $<) $(GO) test -vet=off -count=1 -timeout 1h ./test/pipelines

.PHONY: pipelines-chaos
pipelines-chaos: $(BIN)/kafka ## Kill servers, a real broker and a database under load for MINUTES (default 10), and compare the results
	RAINSQL_TEST_KAFKA=$(abspath $<) $(GO) test -vet=off -count=1 -v -timeout 24h -run Chaos ./test/pipelines -chaos $(or $(MINUTES),10)m

.PHONY: upgrade
FROM ?= f7d52f5
upgrade: ## Test a rolling upgrade under load from commit FROM (default: the first release)
	RAINSQL_TEST_UPGRADE_FROM=$(FROM) $(GO) test -count=1 -v -run 'Upgrade$$' ./test/clusters/process

.PHONY: detection
detection: ## Measure failure detection time and false positives (20 minutes)
	$(GO) test -run '^$$' -bench Detection -benchtime 5x -timeout 3h ./test/clusters/process

.PHONY: bench-files
bench-files: ## Measure put, get and append on three local servers
	$(GO) test -run '^$$' -bench 'Files/(disk|put|get)|Refill' -benchtime 5x -timeout 1h ./test/clusters/process
	$(GO) test -run '^$$' -bench 'Files/append' -benchtime 5000x -timeout 1h ./test/clusters/process

.PHONY: bench-jobs
bench-jobs: ## Compare queries over 1 GB on three local servers and in one process, and measure links
	$(GO) test -run '^$$' -bench Jobs -benchtime 7x -timeout 1h ./test/clusters/process
	$(GO) test -run '^$$' -bench Carry ./cluster/link

.PHONY: bench-clients
bench-clients: build ## Measure query latency for 50 concurrent users on three servers (needs an idle machine)
	$(GO) run ./bench/clients -bin $(BIN)/rainsql

.PHONY: bench-follow
bench-follow: ## Measure the latency of continuous queries, in one process and on three servers (needs an idle machine)
	$(GO) test -run '^$$' -bench Follow -benchtime 400x ./bench ./test/clusters/process

.PHONY: bench-state
bench-state: ## Measure the cost of one new row next to a large state, state over a day of events, and recovery with 10 million keys
	$(GO) test -run '^$$' -bench 'LargeState' -benchtime 400x ./bench
	$(GO) test -run '^$$' -bench 'FlatState' -benchtime 1x ./bench
	$(GO) test -run '^$$' -bench 'Recovery' -benchtime 3x ./test/clusters/process

.PHONY: bench-inserts
bench-inserts: ## Compare 1,000 single-row INSERTs into an empty table and into ten million rows
	$(GO) test -vet=off -run '^$$' -bench SmallInserts -benchtime 1x -count 3 ./bench

.PHONY: bench-logs
bench-logs: ## Compare log search over 1 GB with grep and ripgrep
	$(GO) test -run '^$$' -bench 'Grep|SystemLogs' -benchtime 5x -timeout 2h ./test/clusters/process

.PHONY: bench-spark
bench-spark: build ## Compare with Spark and write bench/RESULTS.md (45 minutes, or 5 with QUICK=1; needs Python 3 and Java 17)
	sh bench/spark/install.sh
	bench/spark/.venv/bin/python bench/spark/run.py $(BIN)/rainsql $(if $(QUICK),--quick)

.PHONY: bench-flink
bench-flink: build ## Compare NEXMark streams with Flink, and write bench/flink/RESULTS.md; takes QUICK=1 and ARGS (needs Python 3.10, JDK 17 and Maven)
	sh bench/flink/install.sh
	python3 bench/flink/run.py $(BIN)/rainsql $(if $(QUICK),--quick) $(ARGS)

.PHONY: bench-kafka
bench-kafka: build $(BIN)/kafka ## Compare Kafka-to-Kafka pipelines with Flink; takes ARGS (needs Python 3.10, JDK 17 and Maven)
	sh bench/flink/install.sh
	python3 bench/flink/kafka.py $(BIN)/rainsql $(BIN)/kafka $(ARGS)

.PHONY: bench-postgres
bench-postgres: ## Measure the latency from a commit in PostgreSQL to a materialized view (needs PostgreSQL and an idle machine)
	$(GO) test -vet=off -run '^$$' -bench PostgresToView -benchtime 500x ./test/pipelines

.PHONY: tpch
SF ?= 1
tpch: build ## Compare TPC-H results and times with DuckDB at scale factor SF (default 1; needs Python 3)
	sh bench/tpch/install.sh $(SF)
	bench/tpch/work/venv/bin/python bench/tpch/run.py $(BIN)/rainsql --scale $(SF)

.PHONY: clean
clean: ## Remove build output
	rm -rf $(BIN) $(OUT) dist
