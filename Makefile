# `make` or `make help` says what there is.
GO      ?= go
BIN     := bin
OUT     := out
CONSOLE := server/console/web
ROWS    ?= 200000
QUERIES ?= 100000
FUZZTIME ?= 30s
CHAOS   ?= 5m
export CGO_ENABLED := 0
# grpc's pages of traces, which nothing here serves, bring html/template, with which the linker keeps every method of
# every type: 5 MB. Arrow's second JSON package takes longer to compile than the rest of Arrow here.
TAGS    := grpcnotrace,arrow_json_stdlib
# For tests, too: packages are then compiled once for them and the program, and once for all checkouts. What debuggers read is left out of the program
# in any case, and takes a tenth of the compiler's time.
export GOFLAGS := $(shell $(GO) env GOFLAGS) -trimpath -tags=$(TAGS) -gcflags=all=-dwarf=false
# Without a tag the Go command knows a version from the commit.
VERSION ?= $(shell git describe --tags --dirty 2>/dev/null)
LDFLAGS := -s -w $(if $(VERSION),-X main.version=$(VERSION))
BUILD   := $(GO) build -buildvcs=auto -ldflags '$(LDFLAGS)'
PREFIX  ?= /usr/local
DESTDIR ?=

.DEFAULT_GOAL := help

.PHONY: help
help: ## Show this
	@awk 'BEGIN {FS = ":.*## "} /^[a-z0-9-]+:.*## / {printf "  %-18s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: build
build: ## Build the static binary bin/rainsql
	@mkdir -p $(BIN)
	$(BUILD) -o $(BIN)/rainsql ./cmd/rainsql

.PHONY: run
run: build ## Make a file of traffic signs, count them by category, and follow one that grows
	@mkdir -p $(OUT)
	@echo "Making $(OUT)/signs.csv: $(ROWS) traffic signs, the same on every machine"
	@$(BIN)/rainsql gen signs --rows $(ROWS) -o $(OUT)/signs.csv
	@echo "Running queries/signs/category_counts.rql over it:"
	@sed 's/^/    /' queries/signs/category_counts.rql
	@cd $(OUT) && ../$(BIN)/rainsql --timer --format table --param 'post=Punched Telespar' -f ../queries/signs/category_counts.rql
	@sh internal/tools/stream.sh "$$PWD/$(BIN)/rainsql" $(OUT)

$(BIN)/rainsql:
	@$(MAKE) build

.PHONY: cluster
cluster: build ## Start three servers on this machine with a sample loaded, and tell what to try; Ctrl-C stops them
	@sh internal/tools/cluster.sh $(BIN)/rainsql $(OUT)/cluster

# Where things lie below PREFIX.
PROGRAM := $(DESTDIR)$(PREFIX)/bin/rainsql
MANUAL  := $(DESTDIR)$(PREFIX)/share/man/man1/rainsql.1
BASH    := $(DESTDIR)$(PREFIX)/share/bash-completion/completions/rainsql
ZSH     := $(DESTDIR)$(PREFIX)/share/zsh/site-functions/_rainsql
FISH    := $(DESTDIR)$(PREFIX)/share/fish/vendor_completions.d/rainsql.fish

.PHONY: install
install: | $(BIN)/rainsql ## Install bin/rainsql, its manual page and completions below PREFIX (default /usr/local)
	mkdir -p $(dir $(PROGRAM) $(MANUAL) $(BASH) $(ZSH) $(FISH))
	install -m 755 $(BIN)/rainsql $(PROGRAM)
	install -m 644 docs/man/rainsql.1 $(MANUAL)
	$(BIN)/rainsql completion bash > $(BASH)
	$(BIN)/rainsql completion zsh > $(ZSH)
	$(BIN)/rainsql completion fish > $(FISH)

.PHONY: uninstall
uninstall: ## Remove what install put below PREFIX
	rm -f $(PROGRAM) $(MANUAL) $(BASH) $(ZSH) $(FISH)

.PHONY: packages
ARCH ?= $(shell $(GO) env GOHOSTARCH)
PACKAGE_VERSION ?= $(if $(VERSION),$(shell echo '$(VERSION)' | sed 's/^v//; s/-/+/; s/-/./g'),$(shell git log -1 --format=0.0.0~git%cd.%h --date=format:%Y%m%d 2>/dev/null || echo 0.0.0))
packages: build $(BIN)/nfpm ## Build dist/*.deb and *.rpm for ARCH (default this machine's)
	@mkdir -p $(OUT)/package dist
	GOOS=linux GOARCH=$(ARCH) $(BUILD) -o $(OUT)/package/rainsql ./cmd/rainsql
	@for shell in bash zsh fish; do $(BIN)/rainsql completion $$shell > $(OUT)/package/rainsql.$$shell || exit 1; done
	@gzip -9n < docs/man/rainsql.1 > $(OUT)/package/rainsql.1.gz
	@sed 's|/usr/local/bin|/usr/bin|; /^# The packages put it/d' deploy/rainsql.service > $(OUT)/package/rainsql.service
	@for kind in deb rpm; do \
		PACKAGE_VERSION='$(PACKAGE_VERSION)' PACKAGE_ARCH=$(ARCH) SOURCE_DATE_EPOCH=$$(git log -1 --format=%ct 2>/dev/null || echo 0) \
		$(BIN)/nfpm package --config deploy/packaging/nfpm.yaml --packager $$kind --target dist/ || exit 1; done

.PHONY: release
# What make release builds, and where it lies until it is packed.
PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64
RELEASED  := $(OUT)/release/rainsql-$(PACKAGE_VERSION)
release: build ## Build dist/*.tar.gz for Linux and macOS, a .zip for Windows, and their SHA256SUMS; the same bytes each time
	@rm -rf $(OUT)/release && mkdir -p dist
	@set -e; for platform in $(PLATFORMS); do \
		os=$${platform%/*} arch=$${platform#*/}; to=$(RELEASED)-$$os-$$arch; \
		mkdir -p $$to/completions; \
		echo "Building for $$platform"; \
		GOOS=$$os GOARCH=$$arch $(BUILD) -o $$to/ ./cmd/rainsql; \
		for shell in bash zsh fish; do $(BIN)/rainsql completion $$shell > $$to/completions/rainsql.$$shell; done; \
		cp LICENSE README.md docs/man/rainsql.1 $$to/; \
	done
	$(GO) run ./internal/tools/archives -time $$(git log -1 --format=%ct 2>/dev/null || echo 0) -o dist $(OUT)/release/*
	@cat dist/SHA256SUMS

$(BIN)/nfpm: internal/tools/nfpm/go.mod
	@mkdir -p $(BIN)
	cd internal/tools/nfpm && $(GO) build -o ../../../$(BIN)/nfpm github.com/goreleaser/nfpm/v2/cmd/nfpm

# Packages whose goroutines meet, and tests elsewhere in which they do.
RACED  ?= $(shell $(GO) list ./cluster/... | grep -v /state$$) ./connect/follow ./connect/multi ./exec/exchange ./exec/task/...
SCENES ?= ^Test(AppendedTogether|WrittenTogether|BegunAtOnce|SharedSinks|SlicesOnCluster|Remote|Job(Loses|Cancelled|Shown|Panics|AskedAgain)|Sinks$$|SlowReader|ManyWriters|ConcurrentAppends|SmallDisk|TwoWriters|EverythingAtOnce|RoundTrip$$|PiecesInOrder|PiecesWithoutOrder)
# What `make test` tests. The gate leaves out the packages that `make race` tests.
# The first takes longest and mostly has one core: it begins early, and the others have the rest.
TESTED ?= ./test/clusters ./...

# Tests and the compiler spend a quarter of their time less where garbage is collected less often.
build generate test test-all race race-all: export GOGC ?= 300

# Many tests wait for servers or clocks: more run at once than there are cores.
AT_ONCE = -p $$(($$(getconf _NPROCESSORS_ONLN) + 1)) -parallel 4

.PHONY: test
test: ## Run the tests (make lint vets)
	$(GO) test -vet=off -short $(AT_ONCE) $(TESTED)

.PHONY: test-all
test-all: ## Run those that take long, too
	$(GO) test -vet=off $(TESTED)

.PHONY: race
race: ## Run those in which goroutines meet under the race detector (needs a C compiler)
	CGO_ENABLED=1 $(GO) test -race -vet=off -short $(AT_ONCE) $(RACED)
	CGO_ENABLED=1 $(GO) test -race -vet=off -short $(AT_ONCE) -run '$(SCENES)' ./test/clusters ./engine ./sdfs ./sdfs/block ./connect/compress ./connect/write

.PHONY: race-all
race-all: ## Run all tests under it; twenty minutes and more
	CGO_ENABLED=1 $(GO) test -race -timeout 60m ./...

.PHONY: test-arm64
QEMU ?= $(firstword $(shell command -v qemu-aarch64 qemu-aarch64-static 2>/dev/null))
test-arm64: ## Run the tests of whole queries as a program for arm64, by qemu-user (its package in Debian)
	@mkdir -p $(OUT)
	GOARCH=arm64 $(GO) test -vet=off -c -o $(OUT)/logictest.arm64 ./test/logictest
	@sh internal/tools/fused.sh $(OUT)/logictest.arm64
	@if [ -n '$(QEMU)' ]; then cd test/logictest && $(QEMU) ../../$(OUT)/logictest.arm64 -test.short -test.timeout 60m -test.run 'Files|Conformance$$'; \
	else echo 'skipped: there is no qemu-aarch64'; fi

.PHONY: other-systems
other-systems: ## Compile all for Windows and macOS, tests too; minutes
	GOOS=windows $(GO) vet ./...
	GOOS=darwin GOARCH=arm64 $(GO) vet ./...

.PHONY: exchange
exchange: $(BIN)/lint ## Exchange random tables with Arrow's implementation of Parquet, which takes a minute to compile
	$(GO) vet -tags $(TAGS),foreign -vettool=$(BIN)/lint ./connect/parquet
	$(GO) test -vet=off -tags $(TAGS),foreign -run Foreign ./connect/parquet

.PHONY: goflags
goflags: # tells with which flags all is compiled
	@echo '$(GOFLAGS)'

.PHONY: unraced
unraced: # lists the packages that make race leaves out
	@echo ./test/clusters; $(GO) list ./... | grep -vxF "$$($(GO) list $(RACED))"

.PHONY: differential
differential: ## Compare QUERIES (default 100000) random queries with DuckDB (needs a C compiler)
	cd test/difftest && CGO_ENABLED=1 $(GO) run . -n $(QUERIES)

.PHONY: differential-cluster
differential-cluster: ## Compare 5000 of them on a cluster of three, too; ten minutes
	cd test/difftest && CGO_ENABLED=1 $(GO) run . -cluster 3 -n 5000

.PHONY: differential-short
differential-short: ## Compare 700 of them under the race detector, for which make race has compiled all
	cd test/difftest && CGO_ENABLED=1 $(GO) test -race -short -vet=off ./...

.PHONY: lint
lint: $(BIN)/lint ## Check style, mistakes and the layering of packages
	$(GO) vet -vettool=$(BIN)/lint ./...
	cd internal/tools/lint && $(GO) vet -vettool=../../../$(BIN)/lint ./...
	cd internal/tools/protogen && $(GO) vet -vettool=../../../$(BIN)/lint ./...
	cd internal/tools/apidiff && $(GO) vet -vettool=../../../$(BIN)/lint ./...
	cd internal/tools/mutants && $(GO) vet -vettool=../../../$(BIN)/lint ./...
	@if command -v cc >/dev/null; then cd test/difftest && CGO_ENABLED=1 $(GO) vet -race -vettool=../../$(BIN)/lint ./...; \
	else echo 'difftest is left out: it needs a C compiler'; fi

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
generate: $(BIN)/protogen ## Write the function reference, the manual page and the code of cluster/api again
	$(BIN)/protogen cluster/api $(BIN)/protoc-gen-go $(BIN)/protoc-gen-go-grpc
	$(GO) run ./internal/tools/docgen > docs/FUNCTIONS.md
	$(GO) test ./cmd/rainsql -run TestManPage -rewrite >/dev/null

$(BIN)/protogen: internal/tools/protogen/go.mod internal/tools/protogen/main.go
	@mkdir -p $(BIN)
	cd internal/tools/protogen && $(GO) build -o ../../../$(BIN)/ . google.golang.org/protobuf/cmd/protoc-gen-go google.golang.org/grpc/cmd/protoc-gen-go-grpc

$(CONSOLE)/node_modules/.package-lock.json: $(CONSOLE)/package-lock.json
	cd $(CONSOLE) && npm ci --silent

.PHONY: console
console: $(CONSOLE)/node_modules/.package-lock.json ## Build the page for browsers, which the program embeds, from its sources in server/console/web (needs Node.js 20)
	node $(CONSOLE)/build.js

.PHONY: console-check
console-check: build $(CONSOLE)/node_modules/.package-lock.json ## Check and test the console, in Chromium too, and compare what is checked in with a new build
	cd $(CONSOLE) && npm run --silent check
	@rm -rf $(OUT)/console
	node $(CONSOLE)/build.js $(OUT)/console
	diff -r $(OUT)/console server/console/assets || { echo 'server/console/assets is old: run make console'; exit 1; }
	cd $(CONSOLE) && RAINSQL_PROGRAM=$(abspath $(BIN))/rainsql npm run --silent test:browser

.PHONY: console-live
console-live: build $(CONSOLE)/node_modules/.package-lock.json ## Watch live pages of the console for MINUTES (default 60): they may not grow (needs Chromium)
	cd $(CONSOLE) && LIVE_MINUTES=$(or $(MINUTES),60) RAINSQL_PROGRAM=$(abspath $(BIN))/rainsql npx vitest run --disable-console-intercept test/browser/live_pages.test.ts

.PHONY: console-pictures
console-pictures: build $(CONSOLE)/node_modules/.package-lock.json ## Draw the pictures of the console anew (needs Chromium)
	cd $(CONSOLE) && PICTURES=$(abspath docs/pictures) RAINSQL_PROGRAM=$(abspath $(BIN))/rainsql npx vitest run test/browser/pictures.test.ts

.PHONY: pictures
pictures: build ## Draw the pictures of the README anew: what is on the screen of a terminal
	$(GO) run ./internal/tools/pictures $(BIN)/rainsql docs/pictures

.PHONY: golden
golden: ## Write down what the golden tests give now; read the difference
	$(GO) test ./test/logictest ./parser ./parser/format ./planner/analyze ./planner/dag ./planner/optimize ./connect/formats ./connect/arrowipc ./connect/parquet ./queries ./docs ./sdfs ./sdfs/block ./sdfs/wal -rewrite

.PHONY: fuzz
fuzz: ## Fuzz each target for FUZZTIME (default 30s)
	@GO="$(GO)" FUZZTIME="$(FUZZTIME)" sh internal/tools/fuzz.sh

# The packages in which make mutants plants faults, as far as the program has them, and those whose tests run.
MUTATED ?= ./exec/... ./planner/... ./expr/... ./connect/... ./engine/... ./cluster/queryjobs/... ./sdfs/...
TESTS   ?= ./...
.PHONY: mutants
mutants: $(BIN)/mutants ## Plant COUNT (default 300) small faults, one at a time, and list those that no test finds; a quarter of an hour
	$(BIN)/mutants -n $(or $(COUNT),300) -seed $(or $(SEED),1) -tags $(TAGS) -tests '$(TESTS)' \
		$$($(GO) list $(MUTATED) | grep -xF "$$($(GO) list -deps ./cmd/rainsql)")

$(BIN)/mutants: $(wildcard internal/tools/mutants/*)
	@mkdir -p $(BIN)
	cd internal/tools/mutants && $(GO) build -o ../../../$(BIN)/mutants .

.PHONY: bench
bench: build ## Compare with DuckDB and Polars, and write bench/engines/RESULTS.md; QUICK=1 for a look (needs Python 3)
	sh bench/engines/install.sh
	bench/engines/work/venv/bin/python bench/engines/run.py $(BIN)/rainsql $(if $(QUICK),--quick)

.PHONY: bench-parts
bench-parts: ## Run the benchmarks of packages
	$(GO) test -run '^$$' -bench . -benchmem ./bench ./connect/... ./expr/... ./parser/... ./sdfs/...

.PHONY: chaos
chaos: ## Hurt real servers in each way for CHAOS (default 5m), and check 200 histories (100 each of names and of contents); 90 minutes (needs root)
	$(GO) test -count=1 -v -timeout 24h ./test/clusters/process -chaos $(CHAOS)
	$(GO) test -count=1 -timeout 1h ./test/clusters -run 'Linearizable|Epochs$$' -histories 100

.PHONY: scale
scale: ## Measure SERVERS (default 1000) simulated servers and a namespace of FILES (default 10 million); half an hour, 24 GB
	GOGC=40 GOMEMLIMIT=18GiB $(GO) test -count=1 -v -timeout 24h ./test/clusters -run 'Scale$$' -scale $(or $(SERVERS),1000)
	$(GO) test -count=1 -v -timeout 24h ./sdfs/namespace -run 'Scale$$' -scale-files $(or $(FILES),10000000)

.PHONY: damage
damage: ## Change a byte in any file of a server's folder, CHANGES times (default 500), and check that no file is lost; an hour
	$(GO) test -count=1 -v -timeout 24h ./test/clusters/process -run ChangedBytes -changes $(or $(CHANGES),500) -change-seed $(or $(SEED),1)

PYTHON_ENV = $(abspath $(BIN))/python
.PHONY: python
python: build ## Build the wheel for Python into dist, check its sources, and test it (needs Python 3.10)
	@test -x $(PYTHON_ENV)/bin/pip || python3 -m venv $(PYTHON_ENV)
	rm -f dist/rainsql-*.whl
	RAINSQL_PROGRAM=$(abspath $(BIN))/rainsql $(PYTHON_ENV)/bin/pip wheel --quiet --disable-pip-version-check --no-deps --wheel-dir dist ./python
	$(PYTHON_ENV)/bin/pip install --quiet --disable-pip-version-check --force-reinstall --no-deps dist/rainsql-*.whl
	$(PYTHON_ENV)/bin/pip install --quiet --disable-pip-version-check "rainsql[dev] @ file://$$(ls $(CURDIR)/dist/rainsql-*.whl)" hatchling
	cd python && $(PYTHON_ENV)/bin/ruff check . && $(PYTHON_ENV)/bin/ruff format --check . && $(PYTHON_ENV)/bin/mypy && $(PYTHON_ENV)/bin/pytest -q

.PHONY: clients
CLIENTS = $(abspath $(BIN))/clients
clients: build ## Have clients of PostgreSQL read from rainsql: psql, Python's, and with npm and Maven node's and JDBC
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
flight-clients: build $(FLIGHT_JDBC) ## Test Flight SQL with the clients ADBC, polars, pandas and JDBC (needs Python 3.10, Java 17 and Maven)
	cd test/flightclients && $(FLIGHT_ENV)/bin/ruff check . && $(FLIGHT_ENV)/bin/ruff format --check . && $(FLIGHT_ENV)/bin/mypy
	cd test/flightclients && RAINSQL=$(abspath $(BIN))/rainsql FLIGHT_JDBC_DRIVER=$(FLIGHT_JDBC) $(FLIGHT_ENV)/bin/pytest -q

.PHONY: bench-flight
bench-flight: build $(FLIGHT_ENV)/ready ## Compare a million rows through Flight SQL with reading their file (needs Python 3.10)
	RAINSQL=$(abspath $(BIN))/rainsql $(FLIGHT_ENV)/bin/python test/flightclients/speed.py

$(BIN)/versitygw:
	GOFLAGS= GOBIN=$(abspath $(BIN)) $(GO) install github.com/versity/versitygw/cmd/versitygw@v1.8.0

.PHONY: s3
S3_SERVERS ?= $(BIN)/versitygw $(shell command -v rclone; command -v moto_server)
s3: $(filter $(BIN)/versitygw,$(S3_SERVERS)) ## Run the S3 tests against versitygw, and rclone or moto_server from PATH; S3_SERVERS lists others
	@test $(words $(S3_SERVERS)) -gt 1 || { echo 'install rclone or moto[server] for a second implementation'; exit 1; }
	RAINSQL_TEST_S3=$$(echo $(abspath $(S3_SERVERS)) | tr ' ' :) $(GO) test -vet=off -count=1 -v -timeout 1h -run '^TestS3' ./engine

.PHONY: objects
objects: $(BIN)/versitygw ## Kill clients, servers and a real S3 server while they write objects, KILLS times each (default 100); twenty minutes
	RAINSQL_TEST_S3=$(abspath $(BIN))/versitygw RAINSQL_TEST_KILLS=$(or $(KILLS),100) $(GO) test -count=1 -v -timeout 2h -run 'Objects' ./test/clusters/process

.PHONY: upgrade
FROM ?= f7d52f5
upgrade: ## Replace the servers of commit FROM (default the first release) by these, one by one, under load; minutes
	RAINSQL_TEST_UPGRADE_FROM=$(FROM) $(GO) test -count=1 -v -run 'Upgrade$$' ./test/clusters/process

.PHONY: detection
detection: ## Measure how soon dead servers are noticed, and how many living ones are; twenty minutes
	$(GO) test -run '^$$' -bench Detection -benchtime 5x -timeout 3h ./test/clusters/process

.PHONY: bench-files
bench-files: ## Measure the file store of three servers on this machine: put, get, appends
	$(GO) test -run '^$$' -bench 'Files/(disk|put|get)|Refill' -benchtime 5x -timeout 1h ./test/clusters/process
	$(GO) test -run '^$$' -bench 'Files/append' -benchtime 5000x -timeout 1h ./test/clusters/process

.PHONY: bench-jobs
bench-jobs: ## Measure queries over a gigabyte on three servers of this machine against the program alone, and links between processes
	$(GO) test -run '^$$' -bench Jobs -benchtime 7x -timeout 1h ./test/clusters/process
	$(GO) test -run '^$$' -bench Carry ./cluster/link

.PHONY: bench-clients
bench-clients: build ## Measure 50 users who ask three servers small queries at the same time, also beside long ones; the machine must be idle
	$(GO) run ./bench/clients -bin $(BIN)/rainsql

.PHONY: bench-follow
bench-follow: ## Measure how soon a row that was appended is in the file of a continuous query, embedded and on three servers; the machine must be idle
	$(GO) test -run '^$$' -bench Follow -benchtime 400x ./bench ./test/clusters/process

.PHONY: bench-logs
bench-logs: ## Compare searches of a gigabyte of logs, on each of three servers and shipped, with grep and ripgrep
	$(GO) test -run '^$$' -bench 'Grep|SystemLogs' -benchtime 5x -timeout 2h ./test/clusters/process

.PHONY: bench-spark
bench-spark: build ## Compare with Spark Streaming, and write bench/RESULTS.md; 45 minutes, QUICK=1 five minutes (needs Python 3 and Java 17)
	sh bench/spark/install.sh
	bench/spark/.venv/bin/python bench/spark/run.py $(BIN)/rainsql $(if $(QUICK),--quick)

.PHONY: tpch
SF ?= 1
tpch: build ## Run the 22 queries of TPC-H at scale factor SF (default 1) here and in DuckDB, and compare answers and times (needs Python 3)
	sh bench/tpch/install.sh $(SF)
	bench/tpch/work/venv/bin/python bench/tpch/run.py $(BIN)/rainsql --scale $(SF)

.PHONY: clean
clean: ## Remove what the other targets made
	rm -rf $(BIN) $(OUT) dist
