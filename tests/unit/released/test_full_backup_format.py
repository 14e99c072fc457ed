# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A full backup of format 1 is found, verified and extracted."""

import os
import socket
import subprocess
from pathlib import Path

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import extract, location, manifest, verify
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter

ARCHIVE = Path(__file__).parents[2] / "fixtures" / "full-backup" / "format-1.tar.gz"


def test_format_1_opens(tmp_path, monkeypatch):
    owners = set()
    for function in ("chown", "lchown"):
        monkeypatch.setattr(os, function, lambda _path, uid, gid: owners.add((uid, gid)))
    monkeypatch.setattr(socket, "gethostname", lambda: "db1.example.com")
    subprocess.run(["tar", "-xf", ARCHIVE, "--no-same-owner", "-C", tmp_path], check=True)

    [name] = location.backups(str(tmp_path), "db1")
    backup = location.path_of(str(tmp_path), "db1", name)
    stored = manifest.read(backup)
    manifest.require_own(backup, stored, "db1")
    verify.verify_listing(backup, stored, Meter())
    verify.read_back(backup, stored, Meter())
    extract.extract(backup, stored["data"]["database"], str(tmp_path / "data"), Meter())
    extract.extract(backup, stored["configuration"][0], str(tmp_path / "etc"), Meter())

    assert (tmp_path / "data/shards/orders.couch").read_bytes() == b"documents\n"
    assert (tmp_path / "etc/site.ini").readlink() == Path("local.ini")
    assert (tmp_path / "etc/local.ini").stat().st_mode & 0o777 == 0o640
    assert owners == {(5984, 5984)}
