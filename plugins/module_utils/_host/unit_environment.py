# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variables that systemd gives to a service at its next start, including edits that it has not read yet."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import procfs, restart, service_info

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def at_next_start(unit, run, root=""):
    # type: (str, Callable[[List[str]], Any], str) -> Dict[str, str]
    shown = service_info.properties(run(["systemctl", "show", unit, "--property", service_info.UNIT_PROPERTIES]).out)
    first = {key: values[0] for key, values in shown.items()}
    if not first.get("Id"):  # no systemd
        return {}
    if restart.is_stale(first, root):
        shown = _on_disk(first, root) or shown
    files = [root + path for path in service_info.unit_environment_files(shown, root)]
    of_manager = " ".join(run(["systemctl", "show-environment"]).out.splitlines())
    return dict(restart.environment(of_manager, []), **restart.environment(" ".join(shown.get("Environment", [])), files))


def _on_disk(shown, root):
    # type: (Dict[str, str], str) -> Dict[str, List[str]]
    """Return the properties that a reload would give, or {} if the unit is not in the usual places. An empty value resets a list."""
    units = [path for path in (os.path.join(root + one, shown["Id"]) for one in restart.UNIT_DIRECTORIES) if os.path.isfile(path)]
    drop_ins = restart.drop_ins(shown, root)
    found = {"Environment": [], "EnvironmentFile": []}  # type: Dict[str, List[str]]
    for path in units[:1] + [drop_ins[name] for name in sorted(drop_ins)]:
        text = procfs.read_text(path).replace("\\\n", " ")
        for key, value in re.findall(r"(?m)^[ \t]*(Environment|EnvironmentFile)[ \t]*=[ \t]*-?(.*?)[ \t\r]*$", text):
            found[key] = found[key] + [value] if value else []
    return found if units else {}
