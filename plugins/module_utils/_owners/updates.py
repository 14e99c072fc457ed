# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the automatic updates that are enabled, and the version that each would install. Reads only cached package lists."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import fnmatch
import os
import re

from .._packages.order import is_newer, sort_key
from .jobs import lines, paths, read

try:
    from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Updater = collections.namedtuple("Updater", ["name", "source", "version"])
"""version: what it would install, or None."""
Offer = collections.namedtuple("Offer", ["version", "priority", "sources"])
POLICY = ["apt-cache", "-o", "Dir::Cache::pkgcache=", "policy"]
ONLY_PREPARES = (
    r"(?!.*\s(?:-[qyu]*[ds][qyu]*|--download-?only|--simulate|--dry-run|--just-print|--print-uris|--assume-?no)\s)"
)
APT_UPGRADE = r"(?:apt|apt-get|aptitude)(?= )" + ONLY_PREPARES + r".* (?:dist-|full-|safe-)?upgrade "
RPM_UPGRADE = r"(?:dnf|yum)(?= )" + ONLY_PREPARES + r".* (?:update|upgrade) (?:-\S+ |\d )*$"
DOWNGRADES = re.compile("--allow-downgrades|--force-yes")
RELEASE_FIELDS = {"origin": "o", "label": "l", "suite": "a", "archive": "a", "component": "c", "codename": "n"}
TRUE = ("1", "true", "yes", "on")


def updaters(package, jobs, run):
    # type: (Dict[str, Any], Any, Callable[[List[str]], Any]) -> List[Updater]
    """Return the updaters that may change an installed package. jobs is a Jobs."""
    if package["manager"] == "dpkg":
        return _unattended(package, jobs, run) + _apt_jobs(package, jobs, run)
    if package["manager"] != "rpm":
        return []
    return [
        Updater(name, source, _rpm_update(package["name"], command, run)) for name, source, command in _rpm_jobs(jobs)
    ]


def _unattended(package, jobs, run):
    # type: (Dict[str, Any], Any, Callable[[List[str]], Any]) -> List[Updater]
    if not os.path.exists(jobs.root + "/usr/bin/unattended-upgrade"):
        return []
    config = {}  # type: Dict[str, List[str]]
    for key, value in re.findall(r'(?m)^(\S+?)(?:::)? "(.+)";$', run(["apt-config", "dump"]).out):
        config.setdefault(key.lower().replace("unattended-upgrade::", ""), []).append(value)
    source = _unattended_schedule(config, jobs)
    if not source:
        return []
    name = package["name"]
    is_unlisted = _is_on(config, "package-whitelist-strict") and not _matches(
        config.get("package-whitelist", [""]), name
    )
    if is_unlisted or _matches(config.get("package-blacklist", []), name):
        return []
    offers = _offers(name, run)
    if any(one.version != package["version"] for one in offers):
        allowed = _allowed_sources(config, run, jobs.root)
        offers = [one for one in offers if one.version == package["version"] or set(one.sources) & set(allowed)]
    return [
        Updater(
            "unattended-upgrades", source, _candidate(offers, package["version"], _is_on(config, "allow-downgrade"))
        )
    ]


def _unattended_schedule(config, jobs):
    # type: (Dict[str, List[str]], Any) -> Optional[str]
    sources = [
        job.source
        for job in jobs.scheduled
        if re.match(r"unattended-upgrades? (?!.*--(?:dry-run|download-only))", job.text)
    ]
    interval = config.get("apt::periodic::unattended-upgrade", ["0"])[0]
    if config.get("apt::periodic::enable") != ["0"] and not re.match(r"0+[smhd]?$", interval):
        sources += [name for name in jobs.units if name == "apt-daily-upgrade.timer"]
        daily = ["/etc/cron.daily/apt"] + ([] if jobs.has_systemd else ["/etc/cron.daily/apt-compat"])
        sources += [job.source for job in jobs.scheduled if job.source in daily]
    return sources[0] if sources else None


def _is_on(config, key):
    # type: (Dict[str, List[str]], str) -> bool
    return config.get(key, [""])[0].lower() in TRUE


def _matches(expressions, name):
    # type: (List[str], str) -> bool
    try:
        return any(re.match(one, name) for one in expressions)
    except re.error:
        return False


def _offers(name, run):
    # type: (str, Callable[[List[str]], Any]) -> List[Offer]
    """Parse apt's version table. Before apt 1.1, a version without a pin shows the priority 0 and has that of its sources."""
    found = []
    for version, priority, rest in re.findall(
        r"(?m)^ [ *]{3} (\S+) (-?\d+).*\n((?: {6,}.*\n)*)", run(POLICY + [name]).out
    ):
        sources = re.findall(r"(?m)^ +(-?\d+) (.*)", rest)
        found.append(
            Offer(version, int(priority) or max([int(one[0]) for one in sources] or [0]), [one[1] for one in sources])
        )
    return found


def _candidate(offers, installed, downgrades):
    # type: (List[Offer], str, bool) -> Optional[str]
    """Apply the rules of apt_preferences(5)."""
    usable = [one for one in offers if one.priority >= (1000 if is_newer(installed, one.version, "dpkg") else 1)]
    best = max(usable, key=lambda one: (one.priority, sort_key(one.version, "dpkg"))).version if usable else installed
    return best if best != installed and (downgrades or is_newer(best, installed, "dpkg")) else None


def _allowed_sources(config, run, root):
    # type: (Dict[str, List[str]], Callable[[List[str]], Any], str) -> List[str]
    """Return the package lists that match Origins-Pattern or Allowed-Origins."""
    system = _assignments(root + "/etc/os-release")
    pairs = [
        re.split(r"(?<!\\):" if ":" in one else " ", one.replace(",", "\\,"))
        for one in config.get("allowed-origins", [])
    ]
    patterns = config.get("origins-pattern", []) + ["o={0},a={1}".format(pair[0], pair[-1]) for pair in pairs]
    for variable, value in (
        ("distro_id", system.get("ID", "").capitalize()),
        ("distro_codename", system.get("VERSION_CODENAME", "*")),
    ):
        patterns = [re.sub(r"\$\{?" + variable + r"\}?", value, one) for one in patterns]
    found = []
    for source, release, site in re.findall(r"(?m)^ *-?\d+ (.*)\n +release ?(.*)\n(?: +origin (.*))?", run(POLICY).out):
        fields = dict(re.findall(r"(\w)=(.*?)(?=,\w=|$)", release), site=site)
        if any(_is_origin(one, fields) for one in patterns):
            found.append(source)
    return found


def _is_origin(pattern, fields):
    # type: (str, Dict[str, str]) -> bool
    terms = [term.replace("\\", "").partition("=") for term in re.split(r"(?<!\\),", pattern)]
    return all(
        fnmatch.fnmatch(fields.get(RELEASE_FIELDS.get(key.strip(), key.strip()), ""), value.strip())
        for key, _sign, value in terms
    )


def _apt_jobs(package, jobs, run):
    # type: (Dict[str, Any], Any, Callable[[List[str]], Any]) -> List[Updater]
    """Find cron-apt, which only downloads by default, and the operator's own jobs."""
    commands = [("scheduled apt upgrade", job.source, job.text) for job in jobs.scheduled]
    for path in paths("/etc/cron-apt/action.d/*", jobs.root) if jobs.find("cron-apt ") else ():
        if "." not in os.path.basename(path):
            commands += [("cron-apt", path, "apt-get {0} ".format(line)) for line in lines(jobs.root + path)]
    return [
        Updater(
            name, source, _candidate(_offers(package["name"], run), package["version"], bool(DOWNGRADES.search(text)))
        )
        for name, source, text in commands
        if re.match(APT_UPGRADE, text)
    ]


def _rpm_jobs(jobs):
    # type: (Any) -> Iterator[Tuple[str, str, List[str]]]
    """Yield each updater's name and source, and its package manager with the options that select updates."""
    automatic = _assignments(jobs.root + "/etc/dnf/automatic.conf")
    for unit in jobs.units:
        if unit == "dnf-automatic-install.timer" or (re.match(r"dnf5?-automatic\.timer", unit) and _applies(automatic)):
            yield "dnf-automatic", unit, ["dnf"] + _selection(automatic)
    if os.path.exists(jobs.root + "/var/lock/subsys/yum-cron"):  # its service only creates this file
        for path in paths("/etc/yum/yum-cron*.conf", jobs.root):
            if _applies(_assignments(jobs.root + path)):
                yield "yum-cron", path, ["yum"] + _selection(_assignments(jobs.root + path))
        old = _assignments(jobs.root + "/etc/sysconfig/yum-cron")
        if old and "yes" not in (old.get("CHECK_ONLY"), old.get("DOWNLOAD_ONLY")):
            yield "yum-cron", "/etc/sysconfig/yum-cron", ["yum"] + _selecting(old.get("YUM_PARAMETER", ""))
    for job in jobs.scheduled:
        if re.match(RPM_UPGRADE, job.text) and not job.source.endswith("yum.cron"):
            program = job.text.split()[0]
            yield "scheduled {0} update".format(program), job.source, [program] + _selecting(job.text)


def _selecting(options):
    # type: (str) -> List[str]
    return " ".join(re.findall(r"--security|(?:--exclude|--disablerepo|--enablerepo|-x)[= ]\S+", options)).split()


def _applies(config):
    # type: (Dict[str, str]) -> bool
    return config.get("apply_updates", "").lower() in TRUE


def _selection(config):
    # type: (Dict[str, str]) -> List[str]
    excluded = config.get("excludepkgs", config.get("exclude", "")).replace(",", " ").split()
    is_security = "security" in config.get("upgrade_type", config.get("update_cmd", ""))
    return ["--exclude=" + one for one in excluded] + (["--security"] if is_security else [])


def _rpm_update(name, command, run):
    # type: (str, List[str], Callable[[List[str]], Any]) -> Optional[str]
    """yum would wait for its lock without a limit."""
    listed = run(["timeout", "30", command[0], "-C", "-q", "check-update"] + command[1:] + [name]).out
    found = re.search(r"(?m)^{0}\.\w+\s+(\d\S*)".format(re.escape(name)), listed)
    return found.group(1) if found else None


def _assignments(path):
    # type: (str) -> Dict[str, str]
    return {key: value.strip("\"' ") for key, value in re.findall(r"(?m)^(\w+)[ \t]*=(.*)", read(path))}
