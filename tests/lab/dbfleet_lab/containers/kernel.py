# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects changes that a privileged host made to the test machine's kernel."""

from __future__ import annotations

import json
import os
import re
import stat
from contextlib import suppress
from pathlib import Path

from dbfleet_lab.shell import LabError

NOT_SETTINGS = re.compile(
    r"/proc/sys/(kernel/(ns_last_pid|perf_event_max_sample_rate)|vm/stat_refresh"
    r"|net/\w+/(conf|neigh)/(?!all/|default/).*|net/.*_(key|secret))"
)
"""Counters, values that the kernel adjusts, triggers, secrets, and the interfaces of containers that come and go."""


def settings() -> dict[str, str]:
    """Return the writable sysctls, the binfmt handlers, the cgroup hierarchies and their top-level units."""
    found = {}
    for file in (Path(top, name) for top, _directories, names in os.walk("/proc/sys") for name in names):
        with suppress(OSError):
            if not NOT_SETTINGS.fullmatch(str(file)) and file.stat().st_mode & stat.S_IWUSR:
                found[str(file)] = file.read_text(encoding="ascii", errors="replace").strip()
    for line in Path("/proc/self/cgroup").read_text(encoding="utf-8").splitlines():
        number, controllers, _path = line.split(":", 2)
        found[f"cgroup hierarchy {number}"] = controllers
    for line in Path("/proc/mounts").read_text(encoding="utf-8").splitlines():
        _source, place, kind, options, *_rest = line.split()
        if kind in ("cgroup", "cgroup2") and place.startswith("/sys/"):
            found[place] = options
            for pattern in ("*.slice", "*.scope", "docker"):
                found.update({str(group): "exists" for group in Path(place).glob(pattern)})
    return found


def record(file: Path) -> None:
    fresh = file.with_suffix(".new")
    fresh.write_text(json.dumps(settings()), encoding="ascii")
    fresh.replace(file)


def require_unchanged(file: Path) -> None:
    """Fail if the settings differ from a record, if there is one."""
    if not file.exists():
        return
    before, now = json.loads(file.read_text(encoding="ascii")), settings()
    changed = sorted(name for name in {*before, *now} if before.get(name) != now.get(name))
    if changed:
        lines = "".join(f"  {name}: {before.get(name)!r} -> {now.get(name)!r}\n" for name in changed)
        raise LabError(
            f"this machine's kernel settings changed since a privileged host started:\n{lines}"
            f"Restore them, or delete {file} to accept them."
        )
