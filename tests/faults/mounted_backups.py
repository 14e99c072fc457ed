# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Takes backups into the directory that the manual uses as a mount."""

from __future__ import annotations

import json
import time

from backups import back_up
from influxdb2_fleet import verified
from reader import DIRECTORY


def manifests(one):
    texts = [one.sh(node, f"cat {DIRECTORY}/*/*/manifest.json 2>/dev/null || true") for node in one.hosts]
    return [text and json.loads(text) for text in texts]


def back_up_and_upgrade(one, churn, **variables):
    """Return the period of the backup."""
    for node in one.hosts:
        one.sh(node, f"mkdir -p {DIRECTORY}")
    one.variables["fleet_backup_dir"] = DIRECTORY
    started = time.time()
    with churn.running():
        run = one.start(**variables)
        while run.is_running and not all(manifests(one)):
            time.sleep(1)
    verified(run.wait())
    churn.step()
    began = min(manifest["began"] for manifest in manifests(one))
    ended = max(manifest["ended"] for manifest in manifests(one))
    assert started < churn.items[30].acknowledged < began
    return began, ended


def back_up_to_the_mount(one):
    one.variables["fleet_backup_dir"] = DIRECTORY
    for node in one.hosts:
        one.sh(node, f"mkdir -p {DIRECTORY}")
    return back_up(one)
