# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
namespace: dbfleet
name: upgrade
version: 0.1.0
readme: README.md
authors:
  - dbfleet contributors (https://github.com/dbfleet)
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
repository: https://github.com/dbfleet/upgrade
documentation: https://github.com/dbfleet/upgrade/blob/main/README.md
homepage: https://github.com/dbfleet/upgrade
issues: https://github.com/dbfleet/upgrade/issues
build_ignore:
  - .ansible
  - .ansible-lint
  - .ci
  - .config
  - .github
  - .gitignore
  - .hypothesis
  - .pytest_cache
  - .venv
  - .yamllint
  - Makefile
  - changelogs/fragments
  - molecule
  - pyproject.toml
  - tests
