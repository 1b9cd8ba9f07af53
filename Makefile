# Proconsul: the commands of everyday work. `make run` and `make test` need nothing but a Swift toolchain and root or sudo.

PREFIX ?= /usr/local
# The kinds of build: .ci/swift.
QUICK_BINARY = .build-quick/release/proconsul
BINARY = .build/release/proconsul
TEST_PRODUCTS = .build/$(if $(ONE_BUILD_FOLDER),,test/)release
SANITIZED_PRODUCTS = .build/$(if $(ONE_BUILD_FOLDER),,sanitized/)release
ARGUMENTS ?= -dev -ui

PYTHON = .build/venv/bin/python -B
# Integration tests mostly wait, so several run on each core.
JOBS ?= $(shell expr 3 \* $$(nproc))
PYTEST = $(PYTHON) -m pytest -q -n $(JOBS) --durations=10 $(PYTEST_ARGUMENTS)
SUITES = cluster conformance mesh operations peers ui

# Seconds of fuzzing for each of FUZZ_TARGETS, by default all.
FUZZ_SECONDS ?= 600

# How many datacenters `make simulation` simulates, and the seed of the first.
SEEDS ?= 2000
FIRST_SEED ?= 0

SWIFT_FILES = Sources Tests Benchmarks Package.swift examples/swift/Package.swift examples/swift/Sources

.PHONY: build quick run test sanitize fuzzer fuzz simulation simulator simulation-runs integration integration-tests $(SUITES) \
  library library-tests library-docs example bench fleet docs install dist dist-test test-dist package-tests package-programs format \
  kubernetes kubernetes-tests manifests lint sources bundle programs python system clean

# MARK: Building

# The one binary that is tested, measured and packaged.
build: sources
	.ci/swift release --product proconsul

# Without optimisation: for a first look and for trying a change.
quick: sources
	.ci/swift quick --product proconsul

ifeq ($(wildcard $(BINARY)),)
run: quick
	@echo 'This agent is not optimised. For load and for production: make build'
	$(QUICK_BINARY) agent $(ARGUMENTS)
else
run: build
	$(BINARY) agent $(ARGUMENTS)
endif

install: build
	install -d $(DESTDIR)$(PREFIX)/bin
	install -m 0755 -s $(BINARY) $(DESTDIR)$(PREFIX)/bin/proconsul
	ln -sf proconsul $(DESTDIR)$(PREFIX)/bin/consul

# A tarball and a Debian package: docs/start/installing.md.
dist: build
	packaging/build $(BINARY) .build/dist

# A service mesh to try out: examples/NAME/README.md.
NAME ?= web-api-postgres
example: build
	[ "$(PROXY)" = builtin ] || $(MAKE) python
	examples/start $(NAME)

# MARK: Testing. See docs/internals/testing.md.

# TEST_ARGUMENTS='--filter NAME' runs some.
test: sources
	.ci/swift test --product proconsulPackageTests
	.ci/swift test --product proconsul
	.ci/swift test --target fleet
	.ci/unit_tests.py $(TEST_PRODUCTS)/proconsulPackageTests.xctest $(TEST_ARGUMENTS)

# What schemas build once is never freed, so leaks are not looked for. Recording where memory was allocated would take most of
# the time: set ASAN_OPTIONS to repeat a finding with that.
sanitize fuzz: export ASAN_OPTIONS ?= detect_leaks=0:malloc_context_size=0:quarantine_size_mb=32

# The tests of the code that handles raw memory, and the fuzzer's corpus, under AddressSanitizer.
sanitize: fuzzer
	.ci/swift sanitized --product proconsulPackageTests
	.ci/unit_tests.py $(SANITIZED_PRODUCTS)/proconsulPackageTests.xctest
	Tests/Fuzz/corpus.py $(SANITIZED_PRODUCTS)/fuzz

# Searches for inputs that break whatever reads bytes from outside.
fuzz: fuzzer
	Tests/Fuzz/corpus.py $(SANITIZED_PRODUCTS)/fuzz $(FUZZ_TARGETS) --seconds $(FUZZ_SECONDS)

fuzzer: system
	.ci/swift sanitized --product fuzz

# Whole datacenters in virtual time, while machines crash and lose each other. It takes the processor that builds leave idle.
simulation: simulator
	$(MAKE) simulation-runs

simulator: system
	.ci/swift test --product simulate

simulation-runs:
	nice -n 19 $(TEST_PRODUCTS)/simulate --first $(FIRST_SEED) --seeds $(SEEDS) --jobs $$(nproc) $(SIMULATION_ARGUMENTS)

# Real agents beside real programs. The targets that end in -tests take the binary as it is.
integration: build
	$(MAKE) integration-tests library-tests

integration-tests: programs
	$(PYTEST) -m 'not library and not package and not kubernetes'

$(SUITES): build programs
	$(PYTEST) -m $@

# The examples of the Swift library, built as a package that depends on this one.
library: build
	$(MAKE) library-tests

library-tests: python
	Tests/tools/build_examples.sh
	$(PYTEST) -m library

# The package under systemd, and the image under runc, on a Debian that debootstrap has installed.
DEBIAN ?= bookworm
DEBIAN_PACKAGES = ca-certificates,curl,iproute2,iputils-ping,jq,nftables,procps,systemd,tini
DEBIAN_ROOT = .build/debian-$(DEBIAN)-$(shell echo $(DEBIAN_PACKAGES) | cksum | cut -d' ' -f1)
dist-test: build
	$(MAKE) test-dist package-tests

# Like `dist`, but of the binary as it is, and compressed in a hurry.
test-dist:
	rm -rf .build/test-dist
	GZIP_LEVEL=1 packaging/build $(BINARY) .build/test-dist

package-tests: package-programs
	$(PYTHON) -m pytest -q --durations=10 -m package --debian=$(DEBIAN_ROOT) $(PYTEST_ARGUMENTS)

# The chart on a real Kubernetes of one node, with that image.
kubernetes: build
	$(MAKE) test-dist kubernetes-tests

kubernetes-tests: package-programs
	$(PYTHON) -m pytest -q --durations=10 -m kubernetes --debian=$(DEBIAN_ROOT) $(PYTEST_ARGUMENTS)

package-programs: programs
	@.ci/install-system-packages package
	@$(MAKE) --silent $(DEBIAN_ROOT)

# From the mirror that this machine's apt uses. The mounts of debootstrap end with its namespace, even if it is interrupted.
.build/debian-%:
	rm -rf $@.new
	unshare --mount debootstrap --variant=minbase --include=$(DEBIAN_PACKAGES) $(DEBIAN) $@.new \
	  $$(apt-get indextargets --format '$$(REPO_URI)' 'Label: Debian' | head -1) > /dev/null
	rm -f $@.new/var/cache/apt/archives/*.deb $@.new/var/lib/apt/lists/*_*
	: > $@.new/etc/apt/sources.list
	mv $@.new $@

# The figures of docs/reference/performance.md. BENCH_ARGUMENTS names measures or peers: Benchmarks/README.md.
bench: build fleet programs
	PYTHONPATH=Tests/integration $(PYTHON) -m Benchmarks --binary $(BINARY) --consul .build/consul/consul $(BENCH_ARGUMENTS)

# The simulated agents of the benchmark `capacity`.
fleet: system
	.ci/swift release --product fleet

# MARK: Style and documents

format:
	swift format --in-place --recursive $(SWIFT_FILES)
	Sources/WebUI/format

lint: python
	swift format lint --strict --recursive $(SWIFT_FILES)
	.ci/check_imports.py
	$(PYTHON) -m ruff check --quiet $$(git grep -l '^#!/usr/bin/env python3' -- examples packaging; git ls-files '*.py')
	$(PYTHON) -m mypy
	$(PYTHON) Tests/tools/envoy_descriptors.py --check
	.ci/install-system-packages ui lint
	Sources/WebUI/format --check
	Sources/WebUI/lint

# The reference pages and the web interface's record types, from the tables and schemas that the agent itself uses.
docs:
	WRITE_DOCS=1 $(MAKE) test TEST_ARGUMENTS='--filter ReferencePageTests'

# The plain manifests for Kubernetes, from the chart.
manifests: programs
	packaging/kubernetes/manifests .build/conda/bin/helm > packaging/kubernetes/consul.yaml

# The library's reference, in .build/library-docs.
library-docs: build
	mkdir -p .build/symbols
	swift symbolgraph-extract -module-name ConsulClient -target $$(uname -m)-unknown-linux-gnu -output-dir .build/symbols \
	  -I .build/release/Modules $$(find .build/release/ .build/checkouts -name module.modulemap | grep -E '/(CNIO|_Atomics)' | sed 's/^/-Xcc -fmodule-map-file=/')
	docc convert Sources/Client/ConsulClient/ConsulClient.docc --additional-symbol-graph-dir .build/symbols --output-path .build/library-docs \
	  --disable-parameters-and-returns-validation

# MARK: What the rest needs

# What the binary embeds.
sources: bundle
	@.ci/record-commit

# The web interface, for the binary to embed.
bundle: system
	-@.ci/install-system-packages ui
	@Sources/WebUI/bundle

# Libraries that the build needs, and the tools that the tests talk to.
system:
	@.ci/install-system-packages
	@.ci/link-cache

python: system
	@.ci/install-system-packages python
	@.ci/install-python-packages

# What integration tests and benchmarks put beside agents.
programs: python
	@.ci/install-system-packages peers browser patroni load
	@Tests/integration/download.sh

clean:
	rm -rf .build .build-quick .build-lint
