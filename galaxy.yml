# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
namespace: dbfleet
name: upgrade
version: 0.8.0
readme: README.md
authors:
  - dbfleet contributors
description: Upgrades fleets of InfluxDB, Cloudant Local and Apache CouchDB, and verifies their data
license:
  - GPL-3.0-or-later
tags:
  - cloudant
  - couchdb
  - database
  - influxdb
  - linux
  - upgrade
dependencies: {}
# Galaxy requires this field, and the collection has no public repository. See "Publishing" in CONTRIBUTING.md.
repository: https://example.invalid/dbfleet/upgrade
build_ignore:
  - .ansible
  - .ansible-lint
  - .ci
  - .config
  - .github
  - .gitignore
  - .hypothesis
  - .pytest_cache
  - .python-version
  - .venv
  - .yamllint
  - Makefile
  - changelogs/fragments
  - molecule
  - pyproject.toml
  - tests
