# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Names the containers in which a program runs."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from . import procfs

try:
    from typing import Any, Callable, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def names(program, run, proc="/proc"):
    # type: (str, Callable[[List[str]], Any], str) -> List[str]
    return sorted({_name(one["pid"], run, proc) for one in procfs.find(program, proc, contained=True)})


def _name(pid, run, proc):
    # type: (int, Callable[[List[str]], Any], str) -> str
    """Only the engine that runs the container is asked, because a request would start an idle one."""
    found = re.findall(r"(docker|libpod)[-/](?:payload-)?([0-9a-f]{64})", "/".join(procfs.units(pid, proc)))
    if not found or found[-1][1] in procfs.read_text(proc + "/self/cgroup"):
        return "of process {0}".format(pid)
    engine, container = found[-1]
    result = run(
        ["timeout", "10", "docker" if engine == "docker" else "podman", "inspect", "--format", "{{.Name}}", container]
    )
    return (result.rc == 0 and result.out.strip().lstrip("/")) or container[:12]
