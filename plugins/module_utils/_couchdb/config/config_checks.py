# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight findings about a CouchDB node's configuration files."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._errors import name_list
from . import config, damage, defaults, erlang, ini, live_file, marked, package_scripts
from .own_settings import FORMATS, FORMATS_FILE, READS_BOTH, OwnSettings, release

try:
    from typing import Any, Dict, List, Tuple  # noqa: F401 (read by type comments)

    Findings = List[Dict[str, str]]
except ImportError:  # Python 2.7 on the node has no typing
    pass


def _finding(name, severity, message, remedy):
    # type: (str, str, str, str) -> Findings
    return [{"id": name, "severity": severity, "message": message, "remedy": remedy}]


def check(params, scripts, arguments=()):
    # type: (Dict[str, Any], List[str], Any) -> Findings
    """Return the findings for a node that runs version, with these arguments, and is to run target."""
    etc, state_dir, version, target = (params[key] for key in ("etc_dir", "state_dir", "version", "target"))
    own = OwnSettings(etc, state_dir)
    found = _of_damage(etc, state_dir)
    if version == target or not os.path.isdir(etc):
        return found + _of_kept_formats(etc, own, version)
    for path, fault in package_scripts.failures(etc, scripts):
        message = "{0} has {1}, on which the package's script fails while the server is stopped".format(
            path, fault.problem
        )
        found += _finding("package-script-fails", "error", message, fault.remedy)
    if release(target) < release(version):
        backup = os.path.join(state_dir, "backup", "couchdb-{0}-{1}".format(target, version), "files", etc.lstrip("/"))
        return found + _of_newer_settings(etc, backup, ini.effective(own.planned(False), release(version)), target)
    if not own.needs_formats(version, target, params["members"]):
        return found
    sources = erlang.ini_sources(arguments)
    is_read = not sources or any(os.path.basename(one) == "default.d" for one in sources)
    return found + _of_formats(ini.effective(own.planned(is_read), release(target)), own, target)


def _of_damage(etc, state_dir):
    # type: (str, str) -> Findings
    moved, lost = damage.find(etc, state_dir)
    administrators, others = [key for section, key in moved if section == "admins"], [
        name for name in moved if name[0] != "admins"
    ]
    cause = "when the marked lines of an earlier release of this collection were removed"
    found = []  # type: Findings
    if administrators:
        found += _finding(
            "administrator-stray",
            "blocker",
            "Settings became server administrators, with their values as passwords, {0}: {1}".format(
                cause, name_list(administrators)
            ),
            "DELETE /_node/_local/_config/admins/NAME on this node, set them again in their own section, and search the log for them",
        )
    if others:
        message = "Settings fell into another section, where they have no effect, {0}: {1}".format(
            cause, ini.labels(others)
        )
        found += _finding(
            "settings-misplaced", "warning", message, "move them to [chttpd_auth] or [couchdb], and restart"
        )
    if lost:
        message = "Settings were lost {0}: {1}".format(cause, ini.labels(sorted(lost)))
        remedy = "set them again through /_node/_local/_config; their values are in {0}".format(
            name_list(sorted(set(lost.values())))
        )
        found += _finding("settings-lost", "warning", message, remedy)
    return found


def _of_kept_formats(etc, own, version):
    # type: (str, OwnSettings, str) -> Findings
    for path in config.ini_files(etc):
        if marked.keeps_formats(live_file.read(path)):
            return _finding(
                "format-marked",
                "warning",
                "{0} has a block marked by dbfleet.upgrade, into and after which CouchDB writes other settings".format(
                    path
                ),
                "leave it to the next upgrade or rollback; by hand, delete only the lines of write_xxhash_checksums and "
                "upgrade_hash_on_auth, never a section header",
            )
    return _format_former(own, version) if own.has_formats() and release(version) >= READS_BOTH else []


def _format_former(own, version):
    # type: (OwnSettings, str) -> Findings
    message = (
        "CouchDB {0} writes the checksums and the weaker password hashes of 3.3, which cannot read the new ones".format(
            version
        )
    )
    remedy = "once no node needs a rollback to 3.3 or earlier, delete {0} and restart".format(own.formats_file)
    return _finding("format-former", "info", message, remedy)


def _of_formats(settings, own, target):
    # type: (Dict[Tuple[str, str], str], OwnSettings, str) -> Findings
    """The operator's own value of a key wins over ours. Any number of iterations is readable."""
    names = [(("chttpd_auth", name[1]) if name[0] == "couch_httpd_auth" else name, value) for name, value in FORMATS]
    overridden = [name for name, value in names if name[1] != "iterations" and defaults.lookup(settings, name) != value]
    if not overridden:
        return _format_former(own, target)
    return _finding(
        "format-overridden",
        "blocker",
        "CouchDB {0} would not take {1} from {2}, and write what 3.3 cannot read".format(
            target, ini.labels(overridden), FORMATS_FILE
        ),
        "remove your own values until no node needs a rollback; if the server is started with -couch_ini, include default.d",
    )


def _of_newer_settings(etc, backup, settings, target):
    # type: (str, str, Dict[Tuple[str, str], str], str) -> Findings
    """Name the settings made since the upgrade that only the newer version's default.ini lists."""
    old, new = (defaults.supported(live_file.read(os.path.join(one, "default.ini"))) for one in (backup, etc))
    before = ini.effective([live_file.read(path) for path in config.ini_files(backup)], release(target))
    known = {one for name in old for one in defaults.spellings(name)}
    newer = (
        {one for name in new if name not in old for one in defaults.spellings(name)} - known - {config.IN_MAINTENANCE}
    )
    ours = {(name[1], value) for name, value in FORMATS}
    names = sorted(
        name
        for name in newer & set(settings)
        if before.get(name) != settings[name] and (name[1], settings[name]) not in ours
    )
    if not old or not names:
        return []
    message = "CouchDB {0} does not have these settings, which were made since the upgrade: {1}".format(
        target, ini.labels(names)
    )
    return _finding(
        "settings-unsupported", "blocker", message, "remove them, or accept that they have no effect after the rollback"
    )
