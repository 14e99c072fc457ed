# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what else manages a product on a node: configuration management, automatic updates, pins and watchdogs.

Configuration management is found by its agent among the node's jobs (jobs.py), or by the header that it left in a
configuration file. A watchdog is found if it is among those jobs and its configuration starts the service, or if a
scheduled command does. Automatic updates (updates.py) are not reported for a package that is held.

Nothing is changed. A tool that pushes changes from another host and leaves no header cannot be seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import fnmatch
import os
import re

from .. import _annotations as t  # noqa: F401
from .._packages import lock
from . import settings
from .hold import Hold
from .jobs import (
    Job,  # noqa: F401
    Jobs,
    lines,
    paths,
    read,
)
from .updates import updaters

Owner = collections.namedtuple("Owner", ["name", "source"])
"""A tool that manages the product, and where it was found."""
Agent = collections.namedtuple("Agent", ["name", "command", "header_name"])
"""command: the pattern of its job. header_name: the pattern of its name in the header of a managed file."""
Watchdog = collections.namedtuple("Watchdog", ["name", "command", "files", "start_prefix"])
"""files: the glob patterns of its configuration. start_prefix: what precedes a service or program that it starts."""

PUPPET_LOCKS = [
    directory + "/state/agent_disabled.lock"
    for directory in ("/opt/puppetlabs/puppet/cache", "/var/cache/puppet", "/var/lib/puppet")
]
PUPPET_OPTIONS = r"(?!.*--(?:noop|disable|enable|configprint)\b)"
"""Excludes the commands of Puppet that apply nothing."""
AGENTS = (
    Agent("Puppet", r"puppet apply\b" + PUPPET_OPTIONS, "puppet|openvox"),
    Agent("Chef", r"(?:chef|cinc)-(?:client|solo) (?!.*--why-run)", "chef|cinc"),
    Agent("Salt", r"salt-minion |salt-call (?!.*test=[Tt]rue).*\bstate\.", "salt(?:stack)?"),
    Agent("CFEngine", r"cf-(?:execd|agent) ", "cfengine"),
    Agent("Ansible", r"ansible-pull (?!.*--check )", "ansible"),
)
HEADER = (
    r"(?i)^\s*(?:[#;%]|//)(?!.*\b(?:not|longer) managed).*"
    r"\b(?:(?:{0})[ _-]managed|(?:managed|generated|maintained|controlled|deployed)\b.*\b(?:{0}))\b"
)
"""A comment such as "# Ansible managed" or "; This file is managed by Puppet". {0} is an agent's header_name."""
HEADER_LINES = 10
HEADER_COLUMNS = 200
WATCHDOGS = (
    Watchdog(
        name="monit",
        command="monit ",
        files=("/etc/monitrc", "/etc/monit.conf", "/etc/monit/monitrc"),
        start_prefix=r"\b(?:(?:re)?start|exec)\b[^\"']*[\"'][^\"']*",
    ),
    Watchdog(
        name="Supervisor",
        command="supervisord ",
        files=("/etc/supervisord.conf", "/etc/supervisord.d/*.ini", "/etc/supervisor/conf.d/*.conf"),
        start_prefix=r"^command\s*=\s*\S*",
    ),
    Watchdog(
        name="Pacemaker",
        command="pacemakerd ",
        files=("/var/lib/pacemaker/cib/cib.xml",),
        start_prefix=r'<primitive .*\btype="',
    ),
)
START_COMMAND = r"systemctl (?:-\S+ )*(?:re)?start (?:\S+ )*{0}(?:\.service)? |(?:service )?{0} (?:re)?start "
"""A job that starts or restarts the service {0}."""


def describe(package, service, processes, run, root=""):
    # type: (dict[str, t.Any], dict[str, t.Any], list[dict[str, t.Any]], t.Callable[[list[str]], t.Any], str) -> dict[str, t.Any]
    """Return the key managed_by of node_info, given its other keys."""
    hold = Hold(package, root)
    result = {
        "found": [],
        "update": None,
        "hold_tool": hold.tool,
        "held": hold.is_set(),
        "package_lock": "",
    }  # type: dict[str, t.Any]
    if not package["installed"] and not service["exists"]:
        return result
    result["package_lock"] = _lock_holder(package["manager"], run, root)
    jobs = Jobs(root)

    files = _configuration_files(package, service, processes, root)
    result["found"] += _entries("configuration", _agents(jobs, files))

    if package["installed"] and not result["held"]:
        updates = updaters(package, jobs, run)
        result["found"] += _entries("updates", [Owner(updater.name, updater.source) for updater in updates])
        pending = [updater for updater in updates if updater.version]
        if pending:
            result["update"] = {"name": pending[0].name, "version": pending[0].version}

    if package["manager"] == "dpkg":
        result["found"] += _entries("pin", _pins(package["name"], root))

    programs = [os.path.basename(process["exe"]) for process in processes]
    watchdogs = list(_watchdogs(jobs, [service["name"]] + programs)) + list(_restart_jobs(jobs, service["name"]))
    result["found"] += _entries("watchdog", watchdogs)
    return result


def _entries(kind, owners):
    # type: (str, t.Iterable[Owner]) -> list[dict[str, str]]
    """Return the owners of one kind as entries of the result, sorted and without duplicates."""
    return [{"kind": kind, "name": owner.name, "source": owner.source} for owner in sorted(set(owners))]


def _lock_holder(manager, run, root):
    # type: (str, t.Any, str) -> str
    """Describe the process that holds the package manager's lock, or return ""."""
    if manager == "dpkg":
        return lock.of_dpkg(root + "/var/lib/dpkg").holder()
    if manager == "rpm":
        return lock.of_rpm(run).holder()
    return ""


def _configuration_files(package, service, processes, root):
    # type: (dict[str, t.Any], dict[str, t.Any], list[dict[str, t.Any]], str) -> list[str]
    """Return the files at the usual places, those on the processes' command lines, and those of the service."""
    more = []  # type: list[str]
    for process in processes:
        # A path may be an argument of its own, or follow "=".
        more += [word.rpartition("=")[2] for word in process["args"] if word.endswith(settings.ENDINGS)]
    more += service["environment_files"] + service["unit_files"]
    return settings.files([service["name"], package["name"]], more, root)


def _agents(jobs, files):
    # type: (Jobs, list[str]) -> t.Iterator[Owner]
    """Yield each tool of configuration management: with its job, or else with the first file that has its header."""
    first_lines = {path: read(jobs.root + path).splitlines()[:HEADER_LINES] for path in files}
    for agent in AGENTS:
        job = jobs.find(agent.command)
        if not job and agent.name == "Puppet":
            job = _puppet_agent(jobs)
        if job:
            name = "ansible-pull" if agent.name == "Ansible" else agent.name
            yield Owner(name, job.source)
            continue
        managed_files = [path for path in files if _has_header(first_lines[path], agent)]
        if managed_files:
            yield Owner(agent.name, "header of " + managed_files[0])


def _has_header(first_lines, agent):
    # type: (list[str], Agent) -> bool
    pattern = HEADER.format(agent.header_name)
    return any(re.match(pattern, line[:HEADER_COLUMNS]) for line in first_lines)


def _puppet_agent(jobs):
    # type: (Jobs) -> t.Optional[Job]
    """Return the job of Puppet's agent, or None if it has none or is disabled."""
    for path in PUPPET_LOCKS:
        # An agent that a hook of this collection has paused still counts.
        if os.path.exists(jobs.root + path) and "dbfleet" not in read(jobs.root + path):
            return None
    return jobs.find(r"puppet agent\b" + PUPPET_OPTIONS)


def _pins(name, root):
    # type: (str, str) -> t.Iterator[Owner]
    """Yield apt's pins that name the package and can downgrade it."""
    # apt reads only the files without an extension or with .pref.
    parts = [path for path in paths("/etc/apt/preferences.d/*", root) if re.search(r"/(?:[\w-]+|[\w.-]+\.pref)$", path)]
    for path in ["/etc/apt/preferences"] + parts:
        for stanza in re.split(r"\n\s*\n", read(root + path).lower()):
            fields = dict(re.findall(r"(?m)^([\w-]+):[ \t]*(.*)", stanza))
            patterns = [pattern for pattern in fields.get("package", "").split() if pattern != "*"]
            is_named = any(fnmatch.fnmatch(name, pattern) for pattern in patterns)
            can_downgrade = re.match(r"\d{4}", fields.get("pin-priority", ""))  # from a priority of 1000
            if is_named and can_downgrade:
                yield Owner("apt pin", path)


def _watchdogs(jobs, names):
    # type: (Jobs, list[str]) -> t.Iterator[Owner]
    """Yield each watchdog with each of its files that starts a service or program with one of these names."""
    any_name = "|".join(re.escape(name) for name in names)
    whole_name = r"(?<![\w-])(?:{0})(?![\w/-])".format(any_name)
    for watchdog in WATCHDOGS:
        if not jobs.find(watchdog.command):
            continue
        start_pattern = "(?m)" + watchdog.start_prefix + whole_name
        for path in _watchdog_files(watchdog, jobs.root):
            if _has_active_check(jobs.root + path, start_pattern):
                yield Owner(watchdog.name, path)


def _watchdog_files(watchdog, root):
    # type: (Watchdog, str) -> list[str]
    """Return a watchdog's configuration files, and those that their include lines name."""
    main_files = []  # type: list[str]
    for pattern in watchdog.files:
        main_files += paths(pattern, root)
    included = []  # type: list[str]
    for path in main_files:
        for line in lines(root + path):
            if re.match(r"include\s", line):
                included += paths(line.split()[1].strip("\"'"), root)
    return main_files + included


def _has_active_check(path, start_pattern):
    # type: (str, str) -> bool
    """Return whether a watchdog's file matches start_pattern, apart from monit's checks in passive mode."""
    # Only monit's files are divided into checks. That of another watchdog is searched as a whole.
    for check in re.split(r"\ncheck\s", "\n".join(lines(path))):
        if re.search(start_pattern, check) and not re.search(r"\bmode\s+passive", check):
            return True
    return False


def _restart_jobs(jobs, service):
    # type: (Jobs, str) -> t.Iterator[Owner]
    """Yield the scheduled commands that start or restart the service, apart from those of its own unit."""
    pattern = START_COMMAND.format(re.escape(service))
    for job in jobs.scheduled:
        if re.match(pattern, job.text) and job.source != service + ".service":
            yield Owner("restart job", job.source)
