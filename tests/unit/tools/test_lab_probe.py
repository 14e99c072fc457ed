# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The lab says at once why a host cannot run it."""

from __future__ import annotations

from importlib import import_module
from pathlib import Path
from subprocess import CompletedProcess

import pytest


@pytest.mark.parametrize(
    "machine,uid,message",
    [
        ("aarch64", 0, "this is Linux on aarch64"),
        ("x86_64", 1000, "needs root or sudo to start containers"),
        ("x86_64", 0, "namespaces .*not permitted"),
    ],
)
def test_the_obstacle_is_named(machine, uid, message, monkeypatch):
    monkeypatch.syspath_prepend(str(Path(__file__).parents[2] / "lab"))
    host = import_module("dbfleet_lab.containers.host")
    monkeypatch.setattr(host.platform, "machine", lambda: machine)
    monkeypatch.setattr(host.os, "geteuid", lambda: uid)
    monkeypatch.setattr(host, "run", lambda command, check: CompletedProcess(command, 1, "", "not permitted"))
    with pytest.raises(host.LabError, match=message):
        host.probe()
