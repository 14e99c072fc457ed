# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
name: Test
"on":
  push:
    branches: [main]
    tags: ["*"]
  pull_request:
  schedule:
    - cron: "43 2 * * 3"
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: sudo make test
      - run: sudo make test-ci

  sanity:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        core: ["2.16", "2.17", "2.18", "2.19", "2.20", "2.21", "2.22"]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: sudo make sanity package CORES=${{ matrix.core }}
