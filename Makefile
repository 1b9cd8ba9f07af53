# Proconsul: the commands of everyday work. `make run` and `make test` need nothing but a Swift toolchain and root or sudo.

PREFIX ?= /usr/local
# The kinds of build: .ci/swift.
RELEASE = .build/release
QUICK = .build/quick/release
SANITIZED = .build/sanitized/release
BINARY = $(RELEASE)/proconsul
TESTS = proconsulPackageTests
ARGUMENTS ?= -dev -ui
# SwiftPM compiles all manifests again whenever its environment differs.
unexport ARGUMENTS TEST_ARGUMENTS PYTEST_ARGUMENTS RIG_ARGUMENTS BENCH_ARGUMENTS BASE BUILD

PYTHON = .build/venv/bin/python -B
# Integration tests mostly wait, so several run on each core.
JOBS ?= $(shell expr 3 \* $$(nproc))
PYTEST = $(PYTHON) -m pytest -q -n $(JOBS) --durations=10 $(PYTEST_ARGUMENTS)
SUITES = cluster conformance enrollment mesh operations peers tenancy ui

# Seconds of fuzzing for each of FUZZ_TARGETS, by default all.
FUZZ_SECONDS ?= 600

# How many datacenters `make simulation` simulates, and the seed of the first.
SEEDS ?= 1000
FIRST_SEED ?= 0

# The release from which the rig upgrades, and with which `make bench` compares.
FORMER = ead93a57

# How long `make search` runs.
MINUTES ?= 60

SWIFT_FILES = Sources Tests Benchmarks Package.swift examples/swift/Package.swift examples/swift/Sources

.PHONY: build dynamic quick run check test test-programs sanitize fuzzer fuzz simulation simulator search integration integration-tests \
  $(SUITES) library library-examples library-tests library-docs example bench fleet docs install dist deb glibc-source dist-programs \
  dist-test test-dist systems systems-tests older-debian-tests package-tests package-programs format kubernetes kubernetes-tests \
  manifests lint lint-swift lint-python lint-ui lint-tests sources bundle lint-prose programs python system clean speed speed-tests rig rig-tests \
  planted former former-tests twin limits federation kubernetes-chart kubernetes-outages function-order lint-imports lint-format

# MARK: Building

# The one binary that is tested, measured and packaged.
build: sources
	.ci/swift release --product proconsul

# The same objects with the machine's C library, for the tests that set the clock: docs/internals/builds.md.
dynamic: build
	.ci/swift release --product proconsul-dynamic

# Without optimisation: for a first look and for trying a change.
quick:
	@$(MAKE) --no-print-directory --jobs=2 sources .build/quick
	.ci/swift quick --product proconsul

# A new clone fetches and begins to compile its dependencies while apt runs. If that fails for want of a package, the build repeats it.
.build/quick:
	-.ci/swift quick --target CCryptoBoringSSL

ifeq ($(wildcard $(BINARY)),)
run: quick
	@echo 'This agent is not optimised. For load and for production: make build'
	$(QUICK)/proconsul agent $(ARGUMENTS)
else
run: build
	$(BINARY) agent $(ARGUMENTS)
endif

install: build
	packaging/install $(BINARY) $(DESTDIR)$(PREFIX)

# The files of a release: docs/internals/releasing.md. The image's base is made anew, so that it has Debian's latest fixes.
dist: dist-programs build
	rm -rf .build/dist
	HELM=$(HELM) packaging/build $(BINARY) .build/dist

# Needs none of the tools for the other formats.
deb: build
	rm -rf .build/dist
	packaging/build $(BINARY) .build/dist deb

# Whoever distributes the binary has to offer the source of the C library in it.
glibc-source:
	packaging/glibc-source .build/dist
	packaging/checksums .build/dist

# Debian has no Helm.
HELM ?= $(or $(shell command -v helm),$(CURDIR)/.build/helm/bin/helm)
dist-programs: $(HELM)
	@.ci/install-system-packages dist

$(CURDIR)/.build/helm/bin/helm:
	@command -v micromamba > /dev/null || { echo 'Packaging the chart needs Helm. Install helm or micromamba.' >&2; exit 1; }
	micromamba create --yes --quiet --prefix $(CURDIR)/.build/helm --override-channels --channel conda-forge kubernetes-helm

# A service mesh to try out: examples/NAME/README.md.
NAME ?= web-api-postgres
example: build
	[ "$(PROXY)" = builtin ] || $(MAKE) python
	[ $(NAME) != partitions ] || .ci/install-system-packages peers
	examples/start $(NAME)

# MARK: Testing. See docs/internals/testing.md.

# The checks and the unit tests of what differs from the last commit, or from BASE.
check: sources
	@.ci/check.py $(BASE)

# BUILD=release tests the modules of the binary that ships, as CI does. 48 seeds have every scenario.
BUILD = quick
ifeq ($(BUILD),release)
TESTED = $(RELEASE)
TEST_SEEDS = 144
test-programs: simulator
else ifeq ($(BUILD),quick)
TESTED = $(QUICK)
TEST_SEEDS = 48
test-programs: sources
	.ci/swift quick --build-tests
else
$(error BUILD must be quick or release)
endif

# TEST_ARGUMENTS='--filter NAME' runs some. The tests that need one of the peers are skipped without it, except in CI.
test: test-programs
	@[ "$$CI" != true ] || .ci/install-system-packages peers
	.ci/unit_tests.py $(TESTED)/$(TESTS).xctest $(TEST_ARGUMENTS)
	$(if $(TEST_ARGUMENTS),,$(TESTED)/simulate --seeds $(TEST_SEEDS) --jobs $$(nproc))

# What schemas build once is never freed, so leaks are not looked for. Recording where memory was allocated would take most of
# the time: set ASAN_OPTIONS to repeat a finding with that.
ASAN_OPTIONS ?= detect_leaks=0:malloc_context_size=0:quarantine_size_mb=32
SANITIZER = ASAN_OPTIONS=$(ASAN_OPTIONS)

# The tests of the code that handles raw memory, and the fuzzer's corpus, under AddressSanitizer.
SANITIZED_TESTS = BasicsTests ModelTests $(patsubst %,Proconsul%Tests,Codec DNS HTTPServer RPCFraming SnapshotArchive Store Subjects)
sanitize: system
	.ci/swift sanitized --product fuzz
	.ci/swift sanitized --product $(TESTS)
	$(SANITIZER) .ci/unit_tests.py $(SANITIZED)/$(TESTS).xctest $(SANITIZED_TESTS)
	$(SANITIZER) Tests/Fuzz/corpus.py $(SANITIZED)/fuzz

# Searches for inputs that break whatever reads bytes from outside.
fuzz: fuzzer
	$(SANITIZER) Tests/Fuzz/corpus.py .build/fuzzing/release/fuzz $(FUZZ_TARGETS) --seconds $(FUZZ_SECONDS)

fuzzer: system
	.ci/swift fuzzing --product fuzz

# Raft, gossip and whole datacenters in virtual time, while machines crash and lose each other.
simulation: simulator
	SIMULATION_ALL=1 SIMULATION_FIRST=$(FIRST_SEED) .ci/unit_tests.py $(RELEASE)/$(TESTS).xctest
	nice -n 19 $(RELEASE)/simulate --first $(FIRST_SEED) --seeds $(SEEDS) --jobs $$(nproc) $(SIMULATION_ARGUMENTS)

# Some unit tests start the binary.
simulator: build
	.ci/swift release --product simulate
	.ci/swift release --product $(TESTS)

# Looks for failures that nobody knows yet, with new seeds and inputs.
search: dynamic simulator test-programs fuzzer programs former
	.ci/search.py $(MINUTES)

# Real agents beside real programs. The targets that end in -tests take the binary as it is.
integration: dynamic
	$(MAKE) integration-tests

integration-tests: programs
	$(PYTEST) -m 'not library and not package and not kubernetes and not speed and not rig and not planted and not twin and not slow_limits and not former and not federation'

$(SUITES): build programs
	$(PYTEST) -m '$@ and not slow_limits and not former and not federation'

# Some of their tests plant bugs, which only the unoptimised build has.
cluster ui: quick
enrollment: dynamic

# The limits of docs/reference/limits.md whose tests take long.
limits: build programs
	$(PYTEST) -m slow_limits

# Three federated datacenters move from Consul to Proconsul and back, in both orders.
federation: build programs
	$(PYTEST) -m federation

# Data directories and servers of the previous release.
former-tests: build former programs
	$(PYTEST) -m former

# The same scenarios against our datacenter and one of Consul. One process runs them all at the same time.
twin: build programs
	@.ci/install-system-packages twin
	$(PYTHON) -m pytest -q $(PYTEST_ARGUMENTS) Tests/integration/twin

# A real datacenter under faults, against models: docs/internals/rig.md. RIG_ARGUMENTS=--help lists the options.
rig: dynamic programs
	PYTHONPATH=Tests/integration $(PYTHON) -m rig $(RIG_ARGUMENTS)

# The fixed seeds of CI. Each is a datacenter under load, so there is one for each core.
rig-tests: programs
	$(PYTEST) -m 'not planted' -n $$(nproc) Tests/integration/rig

# Shows that the checks find bugs, which only the unoptimised build has.
planted: dynamic quick programs
	$(PYTEST) -m planted -n $$(nproc)

former: .build/former/$(FORMER)
	ln -sf $(FORMER) .build/former/proconsul

# Package.resolved gives a commit with open ranges the versions that we test. A later compiler's warnings are no errors there.
.build/former/$(FORMER): | build
	rm -rf .build/former/source
	git -c advice.detachedHead=false clone --quiet --no-checkout . .build/former/source
	git -C .build/former/source checkout --quiet $(FORMER)
	cp Package.resolved .build/former/source
	env -u CI BUILD_CACHE= $(MAKE) -C .build/former/source build
	install .build/former/source/$(BINARY) $@
	rm -rf .build/former/source

# The instructions of everyday requests, against their recorded numbers.
speed: build
	$(MAKE) speed-tests

speed-tests: programs
	$(PYTHON) -m pytest -q -s $(PYTEST_ARGUMENTS) Tests/integration/speed

# Records which functions the linker places together, and links the binary again: docs/internals/builds.md.
function-order: build programs
	PYTHONPATH=Tests/integration $(PYTHON) Tests/tools/function_order.py $(BINARY) .ci/function-order.gz
	rm $(BINARY)
	$(MAKE) build

# The examples of the Swift library, built as a package that depends on this one.
library: build
	$(MAKE) library-examples library-tests

library-examples: system
	Tests/tools/build_examples.sh

library-tests: python
	$(PYTEST) -m library

# The packages under systemd, on a Debian that debootstrap has installed; the image under runc; the zip in an empty root.
DEBIAN ?= bookworm
DEBIAN_PACKAGES = ca-certificates,curl,iproute2,iputils-ping,jq,procps,rpm,systemd
# Only downloaded, into the root's /root, for the tests that install them.
DEBIAN_DOWNLOADS = systemd-resolved
DEBIAN_ROOT = .build/debian-$(DEBIAN)-$(shell echo $(DEBIAN_PACKAGES) $(DEBIAN_DOWNLOADS) | cksum | cut -d' ' -f1)
TEST_BASE = .build/image-base-$(shell cat packaging/docker/base packaging/docker/Dockerfile | cksum | cut -d' ' -f1).tar
# The folder whose files are tested.
PACKAGES = .build/test-dist
PACKAGE_PYTEST = $(PYTHON) -m pytest -q --durations=10 --debian=$(DEBIAN_ROOT) --packages=$(PACKAGES) $(PYTEST_ARGUMENTS)
dist-test: build
	$(MAKE) test-dist package-tests

# Like `dist`, but of the binary as it is, compressed in a hurry, and with an image's base that is kept.
test-dist: dist-programs $(TEST_BASE)
	rm -rf .build/test-dist
	HELM=$(HELM) GZIP_LEVEL=1 IMAGE_BASE=$(TEST_BASE) packaging/build $(BINARY) .build/test-dist

$(TEST_BASE): | dist-programs
	rm -f .build/image-base-*
	packaging/docker/base > $@.new
	mv $@.new $@

package-tests: package-programs
	$(PACKAGE_PYTEST) -m 'package and not other_systems'

# The zip and the packages on Debian 11, whose systemd-resolved is no package of its own.
systems: build
	$(MAKE) test-dist systems-tests

systems-tests:
	$(MAKE) older-debian-tests DEBIAN=bullseye DEBIAN_DOWNLOADS=

older-debian-tests: package-programs
	$(PACKAGE_PYTEST) -m package $(patsubst %,Tests/integration/package/test_%.py,zip debian replacing_consul rpm)

# The packaged chart on a real Kubernetes of one node, with that image.
kubernetes: build
	$(MAKE) test-dist kubernetes-tests

kubernetes-tests: package-programs
	$(PACKAGE_PYTEST) -m 'kubernetes and not kubernetes_chart and not kubernetes_outages'

# Unusual values, and then those and the guides with Helm 3. All other tests use Helm 4.
HELM_3 = $(CURDIR)/.build/helm-3/bin/helm
KUBERNETES_GUIDES = test_the_guide_installs or test_the_guide_joins or test_pods_and_the_machine or test_an_outside_client_reaches or test_takeover
kubernetes-chart: build $(HELM_3)
	$(MAKE) test-dist package-programs
	$(PACKAGE_PYTEST) -m kubernetes_chart
	$(PACKAGE_PYTEST) --helm=$(HELM_3) -m kubernetes -k 'kubernetes_chart or $(KUBERNETES_GUIDES)'

$(HELM_3):
	@command -v micromamba > /dev/null || { echo 'The tests take Helm 3 from conda-forge. Install micromamba.' >&2; exit 1; }
	micromamba create --yes --quiet --prefix $(CURDIR)/.build/helm-3 --override-channels --channel conda-forge kubernetes-helm=3

# Ordinary actions on such a cluster, under load.
kubernetes-outages: build
	$(MAKE) test-dist package-programs
	$(PACKAGE_PYTEST) -m kubernetes_outages

package-programs: programs
	@.ci/install-system-packages package
	@$(MAKE) --silent $(DEBIAN_ROOT) $(TEST_BASE)

# From the mirror that this machine's apt uses. The mounts of debootstrap end with its namespace, even if it is interrupted.
.build/debian-%:
	rm -rf $@.new
	unshare --mount debootstrap --variant=minbase --include=$(DEBIAN_PACKAGES) $(DEBIAN) $@.new \
	  $$(apt-get indextargets --format '$$(REPO_URI)' 'Label: Debian' | head -1) > /dev/null
	$(if $(DEBIAN_DOWNLOADS),cd $@.new/root && apt-get -qq -o APT::Sandbox::User=root download $(DEBIAN_DOWNLOADS:%=%/$(DEBIAN)))
	rm -f $@.new/var/cache/apt/archives/*.deb $@.new/var/lib/apt/lists/*_*
	: > $@.new/etc/apt/sources.list
	mv $@.new $@

# The figures of docs/reference/performance.md. BENCH_ARGUMENTS names measures or peers: Benchmarks/README.md.
PREVIOUS ?= .build/former/proconsul
bench: build fleet programs $(if $(filter .build/former/proconsul,$(PREVIOUS)),former)
	@WITH_ETCD=1 Tests/integration/download.sh
	PYTHONPATH=Tests/integration $(PYTHON) -m Benchmarks --binary $(BINARY) --consul .build/consul/consul --etcd .build/etcd/etcd \
	  $(PREVIOUS:%=--previous %) $(BENCH_ARGUMENTS)

# The simulated agents of the benchmark `capacity`.
fleet: system
	.ci/swift release --product fleet

# MARK: Style and documents

format:
	swift format --in-place --recursive $(SWIFT_FILES)
	Sources/WebUI/format
	.ci/wrap_prose.py

lint: lint-swift lint-python lint-ui lint-tests lint-prose

MANUAL_WORDS_MAX = 120000
GENERATED_PAGES = commands configuration http-api metrics

lint-prose: system
	.ci/wrap_prose.py --check
	@words=$$(git ls-files -co --exclude-standard '*.md' $(GENERATED_PAGES:%=':!docs/reference/%.md') | xargs cat | wc -w); \
	  [ $$words -le $(MANUAL_WORDS_MAX) ] || { echo "The manual has $$words words, and may have $(MANUAL_WORDS_MAX)."; exit 1; }

# Two targets, so that `make --jobs` runs them side by side.
lint-swift: lint-imports lint-format

lint-imports: system
	.ci/check_imports.py

lint-format: system
	swift format lint --strict --parallel --recursive $(SWIFT_FILES)

lint-tests: system
	.ci/check_tests.py

lint-python: python
	$(PYTHON) -m ruff check --quiet $$(git grep -l '^#!/usr/bin/env python3' -- examples packaging; git ls-files -co --exclude-standard '*.py')
	$(PYTHON) -m mypy
	$(PYTHON) Tests/tools/envoy_descriptors.py --check

lint-ui: system
	.ci/install-system-packages ui lint
	Sources/WebUI/format --check
	Sources/WebUI/lint

# The reference pages and the web interface's record types, from the tables and schemas that the agent itself uses.
docs:
	WRITE_DOCS=1 $(MAKE) test TEST_ARGUMENTS='--filter ReferencePageTests'
	.ci/wrap_prose.py

# The plain manifests for Kubernetes, from the chart.
manifests: programs
	packaging/kubernetes/manifests .build/conda/bin/helm > packaging/kubernetes/consul.yaml

# The library's reference, in .build/library-docs.
library-docs: build
	mkdir -p .build/symbols
	swift symbolgraph-extract -module-name ConsulClient -target $$(uname -m)-unknown-linux-gnu -output-dir .build/symbols \
	  -I .build/release/Modules $$(find .build/release/ .build/checkouts -name module.modulemap | grep -E '/(CNIO|_Atomics|ProconsulCLibrary)' | sed 's/^/-Xcc -fmodule-map-file=/')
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

python: system
	@.ci/install-system-packages python
	@.ci/install-python-packages

# What integration tests and benchmarks put beside agents.
programs: python
	@.ci/install-system-packages peers browser patroni load rig
	@Tests/integration/download.sh

clean:
	rm -rf .build .build-lint
