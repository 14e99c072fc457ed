# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight findings about a CouchDB node's configuration files. Nothing is changed.

Every node is checked for damage by an earlier release of this collection. A node that keeps its version is told if it
still writes the former formats: the checksums and password hashes that 3.3 can read. Before a version change, the files
must not make the package's scripts fail. An upgrade must be able to keep the former formats where a rollback needs
them, and a rollback must not silently drop settings that were made since the upgrade.

Only files are read. Settings in the server's memory are not seen, nor keys that no default.ini lists.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t
from ..._errors import name_list
from ..._evidence import finding
from ..._version_rules.couchdb import READS_BOTH
from . import config, damage, defaults, erlang, ini, live_file, marked, package_scripts
from .own_settings import FORMATS, FORMATS_FILE, OwnSettings, backup_directory, release

Finding = t.Dict[str, str]
Name = t.Tuple[str, str]

DAMAGE_CAUSE = "when the marked lines of an earlier release of this collection were removed"


def check(params, scripts, arguments=()):
    # type: (dict[str, t.Any], list[str], t.Sequence[str]) -> list[Finding]
    """Return the findings for a node that runs version, with these arguments, and is to run target.

    scripts has the texts of the package scripts that the change may run.
    """
    etc = params["etc_dir"]
    state_dir = params["state_dir"]
    version = params["version"]
    target = params["target"]
    own = OwnSettings(etc, state_dir)
    is_upgrade = version != target and release(version) < release(target)
    findings = _damage_findings(etc, state_dir, is_upgrade)
    if version == target or not os.path.isdir(etc):
        return findings + _kept_formats_findings(etc, own, version)

    findings += _script_findings(etc, scripts)
    if release(target) < release(version):
        backup_etc = os.path.join(backup_directory(state_dir, target, version), "files", etc.lstrip("/"))
        settings = ini.effective(own.planned(with_formats=False), release(version))
        findings += _newer_settings_findings(etc, backup_etc, settings, target)
    elif own.needs_formats(version, target, params["members"]):
        settings = ini.effective(own.planned(with_formats=_reads_default_d(arguments)), release(target))
        findings.append(_planned_formats_finding(settings, own, target))
    return findings


def _subjects(names):
    # type: (t.Iterable[tuple[str, str]]) -> list[str]
    return ["/".join(name) for name in names]


def _damage_findings(etc, state_dir, is_upgrade):
    # type: (str, str, bool) -> list[Finding]
    # Settings without effect do not hold up a rollback, or a run that has nothing to do.
    severity = "blocker" if is_upgrade else "warning"
    moved, backup_by_lost_name = damage.find(etc, state_dir)
    findings = []

    administrators = [key for section, key in moved if section == "admins"]
    if administrators:
        message = "Settings became server administrators, with their values as passwords, {0}: {1}"
        message = message.format(DAMAGE_CAUSE, name_list(administrators))
        remedy = (
            "DELETE /_node/_local/_config/admins/NAME on this node, set them again in their own section, "
            "and search the log for them"
        )
        findings.append(finding("administrator-stray", "blocker", message, remedy, subjects=administrators))

    misplaced = [(section, key) for section, key in moved if section != "admins"]
    if misplaced:
        message = "Settings fell into another section, where they have no effect, {0}: {1}"
        message = message.format(DAMAGE_CAUSE, ini.labels(misplaced))
        remedy = "move them to [chttpd_auth] or [couchdb], and restart"
        findings.append(finding("settings-misplaced", severity, message, remedy, subjects=_subjects(misplaced)))

    if backup_by_lost_name:
        backups = sorted(set(backup_by_lost_name.values()))
        message = "Settings were lost {0}: {1}".format(DAMAGE_CAUSE, ini.labels(sorted(backup_by_lost_name)))
        remedy = "set them again through /_node/_local/_config; their values are in {0}".format(name_list(backups))
        subjects = _subjects(sorted(backup_by_lost_name))
        findings.append(finding("settings-lost", severity, message, remedy, subjects=subjects))
    return findings


def _script_findings(etc, scripts):
    # type: (str, list[str]) -> list[Finding]
    message = "{0} has {1}, on which the package's script fails while the server is stopped"
    findings = []
    for path, fault in package_scripts.failures(etc, scripts):
        findings.append(finding("package-script-fails", "error", message.format(path, fault.problem), fault.remedy))
    return findings


def _kept_formats_findings(etc, own, version):
    # type: (str, OwnSettings, str) -> list[Finding]
    """Report a node that still has the former formats set, in a marked block or in our own file."""
    for path in config.ini_files(etc):
        if marked.keeps_formats(live_file.read(path)):
            return [_marked_block_finding(path)]
    if own.has_formats() and READS_BOTH.applies_to(release(version)):
        return [_former_formats_finding(own, version)]
    return []


def _marked_block_finding(path):
    # type: (str) -> Finding
    return finding(
        "format-marked",
        "warning",
        "{0} has a block marked by dbfleet.upgrade, into and after which CouchDB writes other settings".format(path),
        "leave it to the next upgrade or rollback; by hand, delete only the lines of write_xxhash_checksums and "
        "upgrade_hash_on_auth, never a section header",
    )


def _former_formats_finding(own, version):
    # type: (OwnSettings, str) -> Finding
    message = "CouchDB {0} writes the checksums and the weaker password hashes of 3.3, which cannot read the new ones"
    remedy = "once you need no rollback, run dbfleet.upgrade.cleanup on all members, which empties {0}".format(
        own.formats_file
    )
    return finding("format-former", "info", message.format(version), remedy)


def _reads_default_d(arguments):
    # type: (t.Sequence[str]) -> bool
    """Return whether a server with these arguments reads default.d, which -couch_ini can leave out."""
    sources = erlang.ini_sources(arguments)
    if not sources:
        return True
    return any(os.path.basename(source) == "default.d" for source in sources)


def _planned_formats_finding(settings, own, target):
    # type: (dict[Name, str], OwnSettings, str) -> Finding
    """Return a note that the target will write the former formats, or a blocker if its settings prevent that."""
    overridden = _overridden_formats(settings)
    if not overridden:
        return _former_formats_finding(own, target)
    message = "CouchDB {0} would not take {1} from {2}, and write what 3.3 cannot read"
    return finding(
        "format-overridden",
        "blocker",
        message.format(target, ini.labels(overridden), FORMATS_FILE),
        "remove your own values until no node needs a rollback; if the server is started with -couch_ini, "
        "include default.d",
        subjects=_subjects(overridden),
    )


def _overridden_formats(settings):
    # type: (dict[Name, str]) -> list[Name]
    """Return the settings of the former formats that do not have our value. The operator's own value wins over ours."""
    overridden = []
    for (section, key), value in FORMATS:
        if key == "iterations":  # any number of iterations is readable
            continue
        # CouchDB prefers [chttpd_auth], and lookup() falls back from there to the section that we write.
        preferred_section = "chttpd_auth" if section == "couch_httpd_auth" else section
        name = (preferred_section, key)
        if defaults.lookup(settings, name) != value:
            overridden.append(name)
    return overridden


def _newer_settings_findings(etc, backup_etc, settings, target):
    # type: (str, str, dict[Name, str], str) -> list[Finding]
    """Report the settings made since the upgrade that only the newer version's default.ini lists."""
    old_keys = defaults.supported(live_file.read(os.path.join(backup_etc, "default.ini")))
    new_keys = defaults.supported(live_file.read(os.path.join(etc, "default.ini")))
    backup_texts = [live_file.read(path) for path in config.ini_files(backup_etc)]
    before_upgrade = ini.effective(backup_texts, release(target))
    if not old_keys:  # the backup has no default.ini to compare with
        return []

    only_in_newer = _all_spellings(new_keys - old_keys) - _all_spellings(old_keys)
    only_in_newer.discard(config.IN_MAINTENANCE)
    unsupported = []
    for name, value in sorted(settings.items()):
        if name in only_in_newer and before_upgrade.get(name) != value and not _is_former_format(name, value):
            unsupported.append(name)
    if not unsupported:
        return []
    message = "CouchDB {0} does not have these settings, which were made since the upgrade: {1}"
    remedy = "remove them, or accept that they have no effect after the rollback"
    return [
        finding(
            "settings-unsupported",
            "blocker",
            message.format(target, ini.labels(unsupported)),
            remedy,
            subjects=_subjects(unsupported),
        )
    ]


def _all_spellings(names):
    # type: (t.Iterable[Name]) -> set[Name]
    spellings = set()  # type: set[Name]
    for name in names:
        spellings.update(defaults.spellings(name))
    return spellings


def _is_former_format(name, value):
    # type: (Name, str) -> bool
    """Return whether a setting has the key and the value of one of FORMATS, in whichever section."""
    _section, key = name
    return any(key == own_key and value == own_value for (_own_section, own_key), own_value in FORMATS)
