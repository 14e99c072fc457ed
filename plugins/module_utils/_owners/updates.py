# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the automatic updates that are enabled, and the version that each would install.

With apt, these are unattended-upgrades, cron-apt and the operator's own jobs. With rpm, they are dnf-automatic,
yum-cron and the operator's own jobs. One that only downloads or simulates is left out, and so is unattended-upgrades if
its lists exclude the package.

Nothing is changed or downloaded. The versions come from the cached package lists, so one that was published since their
last refresh is missed. zypper's updates are not found.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import fnmatch
import os
import re

from .. import _annotations as t  # noqa: F401
from .._packages.order import is_newer, sort_key
from .jobs import (
    Jobs,  # noqa: F401
    lines,
    paths,
    read,
)

Updater = collections.namedtuple("Updater", ["name", "source", "version"])
"""source: the unit or file that enables it. version: what it would install, or None."""
AptVersion = collections.namedtuple("AptVersion", ["version", "priority", "sources"])
"""A row of apt's version table. sources: the package lists that have this version."""
AptJob = collections.namedtuple("AptJob", ["name", "source", "command"])
RpmJob = collections.namedtuple("RpmJob", ["name", "source", "program", "options"])
"""program: dnf or yum. options: those that select the updates."""

POLICY = ["apt-cache", "-o", "Dir::Cache::pkgcache=", "policy"]
NOT_ONLY_PREPARING = (
    r"(?!.*\s(?:-[qyu]*[ds][qyu]*|--download-?only|--simulate|--dry-run|--just-print|--print-uris|--assume-?no)\s)"
)
APT_UPGRADE = r"(?:apt|apt-get|aptitude)(?= )" + NOT_ONLY_PREPARING + r".* (?:dist-|full-|safe-)?upgrade "
RPM_UPGRADE = r"(?:dnf|yum)(?= )" + NOT_ONLY_PREPARING + r".* (?:update|upgrade) (?:-\S+ |\d )*$"
UNATTENDED_UPGRADE = r"unattended-upgrades? (?!.*--(?:dry-run|download-only))"
DOWNGRADES = re.compile("--allow-downgrades|--force-yes")
RELEASE_FIELDS = {"origin": "o", "label": "l", "suite": "a", "archive": "a", "component": "c", "codename": "n"}
"""The letter under which apt-cache policy shows each field that an origin pattern may name."""
TRUE = ("1", "true", "yes", "on")
# The lowest priorities at which apt installs a newer and an older version: apt_preferences(5).
UPGRADE_PRIORITY = 1
DOWNGRADE_PRIORITY = 1000


def updaters(package, jobs, run):
    # type: (dict[str, t.Any], Jobs, t.Callable[[list[str]], t.Any]) -> list[Updater]
    """Return the updaters that may change an installed package."""
    if package["manager"] == "dpkg":
        return _unattended_upgrades(package, jobs, run) + _scheduled_apt_upgrades(package, jobs, run)
    if package["manager"] == "rpm":
        return [Updater(job.name, job.source, _rpm_update(package["name"], job, run)) for job in _rpm_jobs(jobs)]
    return []


def _unattended_upgrades(package, jobs, run):
    # type: (dict[str, t.Any], Jobs, t.Callable[[list[str]], t.Any]) -> list[Updater]
    """Return a list with unattended-upgrades if it is scheduled and may change the package, or else []."""
    if not os.path.exists(jobs.root + "/usr/bin/unattended-upgrade"):
        return []
    config = _apt_config(run)
    source = _unattended_schedule(config, jobs)
    if not source or _is_excluded(package["name"], config):
        return []
    installed = package["version"]
    available = _apt_versions(package["name"], run)
    if any(row.version != installed for row in available):
        allowed = _allowed_sources(config, run, jobs.root)
        available = [row for row in available if row.version == installed or allowed.intersection(row.sources)]
    version = _candidate(available, installed, _is_on(config, "allow-downgrade"))
    return [Updater("unattended-upgrades", source, version)]


def _apt_config(run):
    # type: (t.Callable[[list[str]], t.Any]) -> dict[str, list[str]]
    """Return the values of apt's settings by name, in lower case and without the prefix Unattended-Upgrade::."""
    config = {}  # type: dict[str, list[str]]
    for key, value in re.findall(r'(?m)^(\S+?)(?:::)? "(.+)";$', run(["apt-config", "dump"]).out):
        name = key.lower().replace("unattended-upgrade::", "")
        config.setdefault(name, []).append(value)
    return config


def _unattended_schedule(config, jobs):
    # type: (dict[str, list[str]], Jobs) -> t.Optional[str]
    """Return the unit or file that runs unattended-upgrades, or None."""
    for job in jobs.scheduled:
        if re.match(UNATTENDED_UPGRADE, job.text):
            return job.source
    # Otherwise only apt's daily job runs it, if APT::Periodic says so.
    interval = config.get("apt::periodic::unattended-upgrade", ["0"])[0]
    if config.get("apt::periodic::enable") == ["0"] or re.match(r"0+[smhd]?$", interval):
        return None
    if "apt-daily-upgrade.timer" in jobs.units:
        return "apt-daily-upgrade.timer"
    daily_scripts = ["/etc/cron.daily/apt"]
    if not jobs.has_systemd:
        daily_scripts.append("/etc/cron.daily/apt-compat")
    for job in jobs.scheduled:
        if job.source in daily_scripts:
            return job.source
    return None


def _is_excluded(name, config):
    # type: (str, dict[str, list[str]]) -> bool
    """Return whether a package is missing from a strict whitelist, or is on the blacklist."""
    whitelist = config.get("package-whitelist", [""])  # without one, every name matches
    if _is_on(config, "package-whitelist-strict") and not _matches_any(whitelist, name):
        return True
    return _matches_any(config.get("package-blacklist", []), name)


def _is_on(config, key):
    # type: (dict[str, list[str]], str) -> bool
    return config.get(key, [""])[0].lower() in TRUE


def _matches_any(expressions, name):
    # type: (list[str], str) -> bool
    """Return whether a name begins with one of the regular expressions. An invalid one ends the search."""
    try:
        return any(re.match(expression, name) for expression in expressions)
    except re.error:
        return False


def _apt_versions(name, run):
    # type: (str, t.Callable[[list[str]], t.Any]) -> list[AptVersion]
    """Return apt's version table for a package."""
    output = run(POLICY + [name]).out
    rows = []
    # A line with a version and its priority, and below it one with the priority and the name of each source.
    for version, shown_priority, below in re.findall(r"(?m)^ [ *]{3} (\S+) (-?\d+).*\n((?: {6,}.*\n)*)", output):
        sources = []
        source_priorities = []
        for source_priority, source in re.findall(r"(?m)^ +(-?\d+) (.*)", below):
            sources.append(source)
            source_priorities.append(int(source_priority))
        priority = int(shown_priority)
        if priority == 0 and sources:
            # Before apt 1.1, a version without a pin shows the priority 0, and has that of its sources.
            priority = max(source_priorities)
        rows.append(AptVersion(version, priority, sources))
    return rows


def _candidate(available, installed, allows_downgrades):
    # type: (list[AptVersion], str, bool) -> t.Optional[str]
    """Return the version that apt would install by the rules of apt_preferences(5), or None if there is no change."""
    eligible = []
    for row in available:
        is_downgrade = is_newer(installed, row.version, "dpkg")
        lowest_priority = DOWNGRADE_PRIORITY if is_downgrade else UPGRADE_PRIORITY
        if row.priority >= lowest_priority:
            eligible.append(row)
    if not eligible:
        return None
    best = max(eligible, key=lambda row: (row.priority, sort_key(row.version, "dpkg"))).version
    if best == installed:
        return None
    if allows_downgrades or is_newer(best, installed, "dpkg"):
        return best
    return None


def _allowed_sources(config, run, root):
    # type: (dict[str, list[str]], t.Callable[[list[str]], t.Any], str) -> set[str]
    """Return the package lists from which unattended-upgrades may install."""
    patterns = _origin_patterns(config, root)
    output = run(POLICY).out
    allowed = set()
    for source, release, site in re.findall(r"(?m)^ *-?\d+ (.*)\n +release ?(.*)\n(?: +origin (.*))?", output):
        fields = dict(re.findall(r"(\w)=(.*?)(?=,\w=|$)", release))  # such as o=Debian,a=stable
        fields["site"] = site
        if any(_matches_origin(pattern, fields) for pattern in patterns):
            allowed.add(source)
    return allowed


def _origin_patterns(config, root):
    # type: (dict[str, list[str]], str) -> list[str]
    """Return Origins-Pattern, and Allowed-Origins in the same form, with their variables replaced."""
    patterns = list(config.get("origins-pattern", []))
    for entry in config.get("allowed-origins", []):
        # An entry is "ORIGIN:ARCHIVE" or "ORIGIN ARCHIVE".
        separator = r"(?<!\\):" if ":" in entry else " "
        parts = re.split(separator, entry.replace(",", "\\,"))
        patterns.append("o={0},a={1}".format(parts[0], parts[-1]))

    os_release = _assignments(root + "/etc/os-release")
    distribution = os_release.get("ID", "").capitalize()
    codename = os_release.get("VERSION_CODENAME", "*")
    patterns = [re.sub(r"\$\{?distro_id\}?", distribution, pattern) for pattern in patterns]
    return [re.sub(r"\$\{?distro_codename\}?", codename, pattern) for pattern in patterns]


def _matches_origin(pattern, fields):
    # type: (str, dict[str, str]) -> bool
    """Return whether the fields of a package list match every term of a pattern such as "origin=Debian,a=stable*"."""
    for term in re.split(r"(?<!\\),", pattern):
        key, _equals, wanted = term.replace("\\", "").partition("=")
        key = key.strip()
        actual = fields.get(RELEASE_FIELDS.get(key, key), "")
        if not fnmatch.fnmatch(actual, wanted.strip()):
            return False
    return True


def _scheduled_apt_upgrades(package, jobs, run):
    # type: (dict[str, t.Any], Jobs, t.Callable[[list[str]], t.Any]) -> list[Updater]
    """Return the operator's own jobs and the actions of cron-apt that upgrade packages."""
    apt_jobs = [AptJob("scheduled apt upgrade", job.source, job.text) for job in jobs.scheduled]
    apt_jobs += _cron_apt_actions(jobs)
    upgrades = []
    for job in apt_jobs:
        if re.match(APT_UPGRADE, job.command):
            allows_downgrades = bool(DOWNGRADES.search(job.command))
            version = _candidate(_apt_versions(package["name"], run), package["version"], allows_downgrades)
            upgrades.append(Updater(job.name, job.source, version))
    return upgrades


def _cron_apt_actions(jobs):
    # type: (Jobs) -> list[AptJob]
    """Return the commands of cron-apt, if it runs. By default they only download."""
    if not jobs.find("cron-apt "):
        return []
    actions = []  # type: list[AptJob]
    for path in paths("/etc/cron-apt/action.d/*", jobs.root):
        if "." not in os.path.basename(path):
            actions += [AptJob("cron-apt", path, "apt-get {0} ".format(line)) for line in lines(jobs.root + path)]
    return actions


def _rpm_jobs(jobs):
    # type: (Jobs) -> list[RpmJob]
    """Return the jobs that install updates with dnf or yum."""
    return list(_dnf_automatic(jobs)) + list(_yum_cron(jobs.root)) + list(_scheduled_rpm_updates(jobs))


def _dnf_automatic(jobs):
    # type: (Jobs) -> t.Iterator[RpmJob]
    config = _assignments(jobs.root + "/etc/dnf/automatic.conf")
    for unit in jobs.units:
        always_installs = unit == "dnf-automatic-install.timer"
        follows_config = re.match(r"dnf5?-automatic\.timer", unit)
        if always_installs or (follows_config and _applies_updates(config)):
            yield RpmJob("dnf-automatic", unit, "dnf", _options_of_config(config))


def _yum_cron(root):
    # type: (str) -> t.Iterator[RpmJob]
    if not os.path.exists(root + "/var/lock/subsys/yum-cron"):  # its service only creates this file
        return
    for path in paths("/etc/yum/yum-cron*.conf", root):
        config = _assignments(root + path)
        if _applies_updates(config):
            yield RpmJob("yum-cron", path, "yum", _options_of_config(config))
    old_config = _assignments(root + "/etc/sysconfig/yum-cron")
    only_prepares = old_config.get("CHECK_ONLY") == "yes" or old_config.get("DOWNLOAD_ONLY") == "yes"
    if old_config and not only_prepares:
        options = _options_of_command(old_config.get("YUM_PARAMETER", ""))
        yield RpmJob("yum-cron", "/etc/sysconfig/yum-cron", "yum", options)


def _scheduled_rpm_updates(jobs):
    # type: (Jobs) -> t.Iterator[RpmJob]
    """Yield the operator's own jobs. The script of yum-cron is not one of them."""
    for job in jobs.scheduled:
        if re.match(RPM_UPGRADE, job.text) and not job.source.endswith("yum.cron"):
            program = job.text.split()[0]
            yield RpmJob("scheduled {0} update".format(program), job.source, program, _options_of_command(job.text))


def _applies_updates(config):
    # type: (dict[str, str]) -> bool
    return config.get("apply_updates", "").lower() in TRUE


def _options_of_command(command):
    # type: (str) -> list[str]
    """Return the words of those options in a command of dnf or yum that select the updates."""
    options = re.findall(r"--security|(?:--exclude|--disablerepo|--enablerepo|-x)[= ]\S+", command)
    return " ".join(options).split()


def _options_of_config(config):
    # type: (dict[str, str]) -> list[str]
    """Return the options that select the same updates as the configuration of dnf-automatic or yum-cron."""
    excluded = config.get("excludepkgs", config.get("exclude", ""))
    options = ["--exclude=" + pattern for pattern in excluded.replace(",", " ").split()]
    update_type = config.get("upgrade_type", config.get("update_cmd", ""))
    if "security" in update_type:
        options.append("--security")
    return options


def _rpm_update(name, job, run):
    # type: (str, RpmJob, t.Callable[[list[str]], t.Any]) -> t.Optional[str]
    """Return the version of a package that a job would install, or None."""
    # yum would wait for its lock without a limit.
    output = run(["timeout", "30", job.program, "-C", "-q", "check-update"] + job.options + [name]).out
    match = re.search(r"(?m)^{0}\.\w+\s+(\d\S*)".format(re.escape(name)), output)
    return match.group(1) if match else None


def _assignments(path):
    # type: (str) -> dict[str, str]
    """Return the KEY=VALUE lines of a file, in whatever section, without the quotes around the values."""
    return {key: value.strip("\"' ") for key, value in re.findall(r"(?m)^(\w+)[ \t]*=(.*)", read(path))}
