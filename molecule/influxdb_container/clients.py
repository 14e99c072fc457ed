# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write, overwrite and backfill for as long as a flag file exists. The arguments are those of run_while."""

from __future__ import annotations

import sys

from machine import client

from dbfleet_lab.clients.production_clients import run_while

if __name__ == "__main__":
    run_while(*sys.argv[1:], connect=client, kinds=("write", "overwrite", "backfill"))
