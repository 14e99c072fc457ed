# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

# Tool environments are created on demand in CACHE, outside the checkout.
PYTHON := tests/tools/python
CACHE := $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/dbfleet-tools
LAB := tests/lab/lab
export PYTHONDONTWRITEBYTECODE := 1
# An active .venv would otherwise pass its import mode to every suite; see tests/tools/dev.py.
export PYTEST_ADDOPTS ?=

# The phases of each tier, in order. "b:a" runs b only if a passed; "b+c,d" runs b in parallel with c and then d.
# The integration tests mostly wait, so they never run alone.
TEST_PHASES := lab-probe lab-setup lint-quick,units+integration-basic:lab-setup,molecule-basic:lab-probe
CI_PHASES := lab+lint-slow,docs-lint+sanity,package units-oldest,molecule-rest:lab+integration-rest:lab,smoke:lab,replays:lab
EXTRA_PHASES := units-extra+integration-extra:lab,sanity-extra+sample:lab
# Without sanity and smoke, which are parts of sanity-extra and sample.
ALL_PHASES := $(TEST_PHASES) lab+lint-slow+docs-lint,package molecule-rest:lab+integration-rest:lab,units-oldest,replays:lab $(EXTRA_PHASES)
BASIC_SCENARIO := influxdb_metastore
SCENARIOS := $(patsubst molecule/%/molecule.yml,%,$(wildcard molecule/*/molecule.yml))

.PHONY: help test lint docs-lint units integration sanity package lab molecule sample faults real differential bench demo format clean
.PHONY: check dev units-fast docs record-release download download-cluster real-cluster container-faults container-images
.PHONY: test-all test-extra integration-extra units-extra sanity-extra smoke replays test-ci lint-quick lint-slow units-oldest
.PHONY: integration-basic integration-rest molecule-basic molecule-rest lab-probe lab-setup

help: ## list the targets
	@sed -n 's/^\([a-z-]*\):[^#]*## /\1|/p' Makefile | awk -F'|' '{ printf "%-18s %s\n", $$1, $$2 }'

dev: ## create .venv, in which "pytest path/to/test.py" works
	@$(PYTHON) tests/tools/dev.py

check: ## the quick linters, types and the fast unit tests, without root or containers
	@$(PYTHON) tests/tools/phases.py lint-quick+units-fast

# These install dpkg, rpm and gpg, so no test may be skipped for lack of them.
test test-ci test-all test-extra: export DBFLEET_PROVIDED := tools
test: ## the quick linters, types, unit tests, the main modules against servers, and one upgrade (needs root or sudo)
	@$(PYTHON) tests/tools/phases.py $(or $(PHASES),$(TEST_PHASES))

test-ci: ## what CI runs after "make test"
	@$(PYTHON) tests/tools/phases.py $(CI_PHASES)

test-extra: ## the rest of the matrix, and one fault of each kind
	@$(PYTHON) tests/tools/phases.py lab $(EXTRA_PHASES)

test-all: ## the three above; run it before a release
	@$(PYTHON) tests/tools/phases.py $(ALL_PHASES)

lint: ## ruff, black, mypy, yamllint, shellcheck, actionlint, ansible-lint
	@$(PYTHON) tests/tools/lint.py

lint-quick:
	@$(PYTHON) tests/tools/lint.py --quick

lint-slow:
	@$(PYTHON) tests/tools/lint.py --slow

docs: ## generate docs/reference, the roles' task lists and CHANGELOG.md
	@"$$($(PYTHON) tests/tools/venvs.py lint)/python" tests/tools/docs.py

record-release: ## add a release to the changelog and the compatibility tests, and raise the version (COMMIT=TAG)
	@"$$($(PYTHON) tests/tools/venvs.py units)/python" tests/tools/release.py $(COMMIT)

docs-lint: ## plugin documentation, changelog fragments, generated files, links and names in the docs
	@$(PYTHON) tests/tools/docs_lint.py

units: ## unit tests on the default Python (PYTHONS="2.7 3.10", TESTS="tests/unit/...")
	@$(PYTHON) tests/tools/units.py

units-oldest: ## unit tests of node code on Python 2.7, and of controller code on 3.10
	@$(PYTHON) tests/tools/units.py --oldest

units-fast: ## unit tests without the slow ones and tests/unit/lab (TESTS="tests/unit/...")
	@$(PYTHON) tests/tools/dev.py --units

units-extra: ## unit tests of node code on Python 3.6, the exhaustive ones on 2.7, and those of the lab
	@$(PYTHON) tests/tools/units.py --extra

integration: lab-setup ## tests against real InfluxDB and CouchDB on loopback (TESTS="tests/integration/...", DBFLEET_INFLUXD=BINARY)
	@$(PYTHON) tests/tools/integration.py

integration-basic: lab-setup
	@$(PYTHON) tests/tools/integration.py basic

integration-rest: lab-setup
	@$(PYTHON) tests/tools/integration.py "not basic and not extra"

integration-extra: lab-setup ## the integration tests marked extra
	@$(PYTHON) tests/tools/integration.py extra

sanity: ## ansible-test sanity on the oldest ansible-core and Python (CORES="2.16 2.22" for all tests)
	@$(PYTHON) tests/tools/sanity.py

sanity-extra: ## all of ansible-test sanity, on the oldest and the newest ansible-core
	@$(PYTHON) tests/tools/sanity.py --extra

package: ## build, import as Galaxy does, install, show every plugin's documentation
	@$(PYTHON) tests/tools/package.py

lab-probe:
	@$(LAB) probe

lab-setup:
	@$(LAB) setup

lab: lab-probe lab-setup ## build the packages and images for the container tests
	@$(LAB) build

molecule: lab ## every Molecule scenario (SCENARIO="influxdb")
	@$(PYTHON) tests/tools/molecule.py

# Not after "lab": the scenario builds only its own image and packages.
molecule-basic: lab-setup
	@SCENARIO=$(BASIC_SCENARIO) $(PYTHON) tests/tools/molecule.py

molecule-rest: lab
	@SCENARIO="$(filter-out $(BASIC_SCENARIO),$(SCENARIOS))" $(PYTHON) tests/tools/molecule.py

smoke: lab ## the basic faults, and a slice of the others that changes with the commit (SLICE=COMMIT)
	@tests/faults/run -m sample --slice "$(or $(SLICE),$(shell git -c 'safe.directory=*' rev-parse HEAD))"

# A replay starts at its phase, and the swap of InfluxDB is the second task there.
replays: lab ## upgrades and rollbacks of InfluxDB and CouchDB whose nodes are set aside every few tasks
	@DBFLEET_REPLAY_EVERY=2 tests/faults/run test_replays.py -k influxdb
	@DBFLEET_REPLAY_EVERY=3 tests/faults/run test_replays.py -k couchdb

sample: lab ## one fault of each kind on real nodes
	@tests/faults/run --numprocesses 2 -m sample

faults: lab ## every fault: upgrades that are killed, disconnected and broken on purpose (hours; resumes; SHARD=i/n)
	@$(LAB) check
	@tests/faults/run --numprocesses 2 --verbose --resume --shard "$(or $(SHARD),1/1)"

container-images: ## pull the published images of the servers with docker, and save them
	@tests/faults/pull-images "$(CACHE)/published-images"

container-faults: export DBFLEET_PROVIDED := $(if $(DBFLEET_LAB_IMAGES),,images)
container-faults: export DBFLEET_LAB_IMAGES := $(abspath $(or $(DBFLEET_LAB_IMAGES),$(CACHE)/published-images))
container-faults: $(if $(DBFLEET_LAB_IMAGES),,container-images) lab ## every fault of servers in containers (needs DBFLEET_LAB_ENGINES=1; resumes; SHARD=i/n)
	@[ "$(DBFLEET_LAB_ENGINES)" = 1 ] || { echo "These tests start privileged containers. Set DBFLEET_LAB_ENGINES=1 to allow that." >&2; exit 1; }
	@tests/faults/run --numprocesses 2 --dist worksteal --verbose --resume --shard "$(or $(SHARD),1/1)" \
		$(notdir $(wildcard tests/faults/test_container*.py))

download: ## fetch the vendors' packages that tests/real/versions.txt lists (VERSIONS=FILE)
	@$(PYTHON) tests/real/download.py "$(or $(VERSIONS),tests/real/versions.txt)" "$(CACHE)/vendor-packages"

# Every lab command started from here uses these packages instead of its own.
real differential: export DBFLEET_LAB_PACKAGES = $(abspath $(or $(PACKAGES),$(CACHE)/vendor-packages))
real: $(if $(PACKAGES),,download) lab ## upgrades and rollbacks with the vendors' packages (PACKAGES=DIRECTORY, FROM="1.3.9", TO, PATHS, ALL=1, CHAIN)
	@tests/real/run

differential: $(if $(PACKAGES),,download) ## the same requests to the old and the new version, on loopback (PACKAGES=DIRECTORY, FROM, TO)
	@$(PYTHON) tests/real/differential.py

download-cluster: ## fetch the releases of InfluxDB Cluster that tests/real/cluster_versions.txt lists
	@$(PYTHON) tests/real/download.py tests/real/cluster_versions.txt "$(CACHE)/cluster-binaries"

real-cluster: $(if $(BINARIES),,download-cluster) lab ## the tests that need a real InfluxDB Cluster (BINARIES=DIRECTORY)
	@$(PYTHON) tests/real/cluster.py "$(or $(BINARIES),$(CACHE)/cluster-binaries)"

bench: lab ## measure downtime and controller cost
	@tests/bench/run

demo: lab-probe ## watch an upgrade of three lab nodes
	@tests/tools/demo

format: ## format the Python code
	@$(PYTHON) tests/tools/lint.py --format

clean: ## remove the lab and the tool environments
	@[ ! -x $(LAB) ] || $(LAB) clean
	rm -rf -- "$(CACHE)"
