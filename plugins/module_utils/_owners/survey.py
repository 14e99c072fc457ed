# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds what else manages a product on a node: configuration management, automatic updates, pins and watchdogs. Read-only."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fnmatch
import os
import re

from .._packages import lock
from . import settings
from .hold import Hold
from .jobs import Jobs, lines, paths, read
from .updates import updaters

try:
    from typing import Any, Callable, Dict, Iterator, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PUPPET_LOCKS = [
    directory + "/state/agent_disabled.lock"
    for directory in ("/opt/puppetlabs/puppet/cache", "/var/cache/puppet", "/var/lib/puppet")
]
PUPPET_OPTIONS = r"(?!.*--(?:noop|disable|enable|configprint)\b)"
AGENTS = (
    ("Puppet", r"puppet apply\b" + PUPPET_OPTIONS, "puppet|openvox"),
    ("Chef", r"(?:chef|cinc)-(?:client|solo) (?!.*--why-run)", "chef|cinc"),
    ("Salt", r"salt-minion |salt-call (?!.*test=[Tt]rue).*\bstate\.", "salt(?:stack)?"),
    ("CFEngine", r"cf-(?:execd|agent) ", "cfengine"),
    ("Ansible", r"ansible-pull (?!.*--check )", "ansible"),
)
"""The name, the command, and the name in the header of a managed file."""
HEADER = (
    r"(?i)^\s*(?:[#;%]|//)(?!.*\b(?:not|longer) managed).*"
    r"\b(?:(?:{0})[ _-]managed|(?:managed|generated|maintained|controlled|deployed)\b.*\b(?:{0}))\b"
)
HEADER_LINES = 10
WATCHDOGS = (
    (
        "monit",
        "monit ",
        ("/etc/monitrc", "/etc/monit.conf", "/etc/monit/monitrc"),
        r"\b(?:(?:re)?start|exec)\b[^\"']*[\"'][^\"']*",
    ),
    (
        "Supervisor",
        "supervisord ",
        ("/etc/supervisord.conf", "/etc/supervisord.d/*.ini", "/etc/supervisor/conf.d/*.conf"),
        r"^command\s*=\s*\S*",
    ),
    ("Pacemaker", "pacemakerd ", ("/var/lib/pacemaker/cib/cib.xml",), r'<primitive .*\btype="'),
)
"""The name, the command, its configuration, and what precedes the name of a service or program that it starts."""


def describe(package, service, processes, run, root=""):
    # type: (Dict[str, Any], Dict[str, Any], List[Dict[str, Any]], Callable[[List[str]], Any], str) -> Dict[str, Any]
    """Return the key managed_by of node_info, given its other keys."""
    hold = Hold(package, root)
    result = {
        "found": [],
        "update": None,
        "hold_tool": hold.tool,
        "held": hold.is_set(),
        "package_lock": "",
    }  # type: Dict[str, Any]
    if not package["installed"] and not service["exists"]:
        return result
    result["package_lock"] = _lock_holder(package["manager"], run, root)
    jobs = Jobs(root)
    named = [word.rpartition("=")[2] for one in processes for word in one["args"] if word.endswith(settings.ENDINGS)]
    files = settings.files(
        [service["name"], package["name"]], named + service["environment_files"] + service["unit_files"], root
    )
    updates = updaters(package, jobs, run) if package["installed"] and not result["held"] else []
    programs = [os.path.basename(one["exe"]) for one in processes]
    for kind, found in (
        ("configuration", list(_agents(jobs, files))),
        ("updates", [(one.name, one.source) for one in updates]),
        ("pin", list(_pins(package["name"], root)) if package["manager"] == "dpkg" else []),
        ("watchdog", list(_watchdogs(jobs, service["name"], programs))),
    ):
        result["found"] += [{"kind": kind, "name": name, "source": source} for name, source in sorted(set(found))]
    result["update"] = next(({"name": one.name, "version": one.version} for one in updates if one.version), None)
    return result


def _lock_holder(manager, run, root):
    # type: (str, Any, str) -> str
    """Describe the process that holds the package manager's lock, or return ""."""
    if manager == "dpkg":
        return lock.of_dpkg(root + "/var/lib/dpkg").holder()
    if manager == "rpm":
        return lock.of_rpm(run).holder()
    return ""


def _agents(jobs, files):
    # type: (Jobs, List[str]) -> Iterator[Tuple[str, str]]
    heads = [(path, line[:200]) for path in files for line in read(jobs.root + path).splitlines()[:HEADER_LINES]]
    for name, command, word in AGENTS:
        job = jobs.find(command) or (_puppet_agent(jobs) if name == "Puppet" else None)
        marked = [path for path, line in heads if re.match(HEADER.format(word), line)]
        if job:
            yield "ansible-pull" if name == "Ansible" else name, job.source
        elif marked:
            yield name, "header of " + marked[0]


def _puppet_agent(jobs):
    # type: (Jobs) -> Any
    """An agent that a hook of this collection has paused still counts."""
    is_disabled = any(
        os.path.exists(jobs.root + path) and "dbfleet" not in read(jobs.root + path) for path in PUPPET_LOCKS
    )
    return None if is_disabled else jobs.find(r"puppet agent\b" + PUPPET_OPTIONS)


def _pins(name, root):
    # type: (str, str) -> Iterator[Tuple[str, str]]
    """Find the pins that name the package and can downgrade it."""
    parts = [path for path in paths("/etc/apt/preferences.d/*", root) if re.search(r"/(?:[\w-]+|[\w.-]+\.pref)$", path)]
    for path in ["/etc/apt/preferences"] + parts:
        for stanza in re.split(r"\n\s*\n", read(root + path).lower()):
            fields = dict(re.findall(r"(?m)^([\w-]+):[ \t]*(.*)", stanza))
            is_named = any(one != "*" and fnmatch.fnmatch(name, one) for one in fields.get("package", "").split())
            if is_named and re.match(r"\d{4}", fields.get("pin-priority", "")):
                yield "apt pin", path


def _watchdogs(jobs, service, programs):
    # type: (Jobs, str, List[str]) -> Iterator[Tuple[str, str]]
    subject = r"(?<![\w-])(?:{0})(?![\w/-])".format("|".join(re.escape(one) for one in [service] + programs))
    for name, command, patterns, before in WATCHDOGS:
        files = [path for pattern in patterns for path in paths(pattern, jobs.root)] if jobs.find(command) else []
        included = [
            line.split()[1].strip("\"'")
            for path in files
            for line in lines(jobs.root + path)
            if re.match(r"include\s", line)
        ]
        for path in files + [path for pattern in included for path in paths(pattern, jobs.root)]:
            checks = re.split(r"\ncheck\s", "\n".join(lines(jobs.root + path)))
            if any(
                re.search("(?m)" + before + subject, one) and not re.search(r"\bmode\s+passive", one) for one in checks
            ):
                yield name, path
    starts = r"systemctl (?:-\S+ )*(?:re)?start (?:\S+ )*{0}(?:\.service)? |(?:service )?{0} (?:re)?start ".format(
        re.escape(service)
    )
    for job in jobs.scheduled:
        if re.match(starts, job.text) and job.source != service + ".service":
            yield "restart job", job.source
