# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements node_handback. The baseline stays on the node, so that a resumed run also reports what the interrupted one changed."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import time

from .._errors import FleetError
from .._host import store
from .._host.command import run_command
from .._host.files import remove_file
from .._packages import installed
from .._packages.deb.policy import pins
from .._packages.queries import read_only_manager
from .._packages.rpm.policy import Policy
from . import settings
from .hold import Hold

try:
    from typing import Any, Callable, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

BASELINE = "handback.json"


def execute(params, check_mode, run=run_command, root=""):
    # type: (Dict[str, Any], bool, Callable[..., Any], str) -> Dict[str, Any]
    """Return the module's result. root prefixes the node's paths in tests."""
    path = os.path.join(params["state_dir"], BASELINE)
    before = store.read_json(path)
    names = params["packages"] + [name for name in before.get("packages", ()) if name not in params["packages"]]
    known = [installed.package(name, run, root) for name in names]
    package = next((one for one in known if one["installed"]), known[0])
    if params["state"] == "recorded":
        now = _observe(params, package, run, root)
        continues = before.get("id") == params["id"] and (params["keep"] or before["version"] != now["version"])
        changed = not continues and now != before
        if changed and not check_mode:
            store.write_json(path, now)
        return {"changed": changed}
    result = _hold(package, names, params["hold"], check_mode, run, root)
    result["handback"] = dict(
        _differences(before, _observe(before or params, package, run, root)),
        held=result.pop("held"),
        pins=_pins(package, run, root),
    )
    if before and not params["keep"]:
        result["changed"] = True
        if not check_mode:
            remove_file(path)
    return result


def _observe(scope, package, run, root):
    # type: (Dict[str, Any], Dict[str, Any], Callable[..., Any], str) -> Dict[str, Any]
    files = settings.files([scope["service"]] + scope["packages"], scope["files"], root)
    records = read_only_manager(package["manager"] == "rpm", run)
    packaged = [path for path in files if package["installed"] and records.brought(package["name"], root + path)]
    return dict(
        {key: scope[key] for key in ("id", "service", "packages", "files")},
        package=package["name"] if package["installed"] else None,
        version=package["version"],
        settings={path: settings.digests(root + path) for path in files},
        unedited=packaged + [one["path"] for one in package["conffiles"] if one["modified"] is False],
    )


def _differences(before, now):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    """A file that only ever had its package's content is nobody else's."""
    before = before or now
    files = [
        one
        for one in settings.changes(before["settings"], now["settings"])
        if any(one["path"] in side["settings"] and one["path"] not in side["unedited"] for side in (before, now))
    ]
    replaces = before["package"] if before["package"] != now["package"] else None
    return {"package": now["package"], "version": now["version"], "replaces": replaces, "files": files}


def _hold(package, names, wanted, check_mode, run, root):
    # type: (Dict[str, Any], List[str], bool, bool, Callable[..., Any], str) -> Dict[str, Any]
    """An earlier run's versionlock entry follows the version unasked, as the holds of apt and zypper do."""
    hold = Hold(package, root)
    if hold.is_set() or not (wanted or (package["installed"] and hold.own_entries(names))):
        return {"changed": False, "held": hold.is_set()}
    try:
        if not package["installed"]:
            raise FleetError("{0} is not installed".format(" or ".join(names)))
        if not check_mode:
            hold.set(names, run, time.sleep)
    except (FleetError, EnvironmentError) as error:
        return {"changed": False, "held": False, "hold_error": str(error)}
    return {"changed": True, "held": True}


def _pins(package, run, root):
    # type: (Dict[str, Any], Callable[..., Any], str) -> List[str]
    if not package["installed"]:
        return []
    if package["manager"] == "rpm":
        return Policy(run, root).locks(package["name"], package["version"], package["arch"])
    return pins(package, run)
