# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds the settings of a backup that name the machine which wrote it. Read-only.

A setting is reported by its file, line and key, because its value may be a secret. The operator changes it: only they
know on which of the new machine's addresses the server may listen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import socket

from .. import _annotations as t  # noqa: F401
from .._backup import manifest as manifests
from .._backup.records import Manifest  # noqa: F401
from .._errors import FleetError, name_list
from .._host.paths import os_path, path_text
from .._host.procfs import read_text
from .._http.addresses import split_address
from .._runtime.engine import variables
from .._runtime.view import is_small_file
from . import listing
from .certificates import CERTIFICATE, hosts_of
from .procedure import Work  # noqa: F401
from .records import OldSetting, remedy_for  # noqa: F401
from .relocation import MACHINE, has_lost_address, is_elsewhere, responded_elsewhere
from .server_files import container_description

SETTINGS_FILE = re.compile(r"\.(conf|toml|ya?ml|json|ini|args|env|service|container)$|^/etc/(default|sysconfig)/[^.]+$")
COMMENT = re.compile(r"(^|\s)[#;].*")
KEY = re.compile(r"""\s*(?:export |Environment=["']?|- |-kernel )?["']?(-?[\w.-]+)""")
LISTENS = re.compile(r"""(?:bind[-_]address|ERL_EPMD_ADDRESS)["']?[\s=:]+["']?([\w.:,%\[\]-]+)""", re.IGNORECASE)
ERLANG_INTERFACE = re.compile(r"inet_dist_use_interface\W+(\d+), *(\d+), *(\d+), *(\d+)\s*}")
ERLANG_NAME = re.compile(r"\s*-s?name\s+(\S+)")
INPUT = re.compile(r"\s*\[\[?(graphite|collectd|opentsdb|udp)\]")
ENABLED = re.compile(r"\s*enabled\s*=\s*true")
ANY_ADDRESS = ("", "any")
CHANGE_ADDRESSES = "change each address to one of this machine"


def survey(backup, manifest):
    # type: (str, Manifest) -> list[OldSetting]
    """Return the place of each such setting in a backup, and the change without which the server cannot start, or "".

    Raises FleetError for one that could not be changed before the start.
    """
    if not _has_moved(manifest):
        return []
    root = os.path.join(backup, manifests.FILES)
    settings = []  # type: list[OldSetting]
    for path in _files(backup, manifest):
        settings += _of_file(path, root + path, manifest)
    if manifest["server"].get("container"):
        description = container_description(backup)
        _require_publishable(description)
        settings += _of_container(description, manifest)
    return settings


def require_startable(work):
    # type: (Work) -> None
    """Raise FleetError if the files that are in place have a fatal setting.

    A start would not show that: the vendors' start scripts would wait for the original, or take its response.
    """
    manifest = work.manifest
    if not _has_moved(manifest):
        return
    fatal = []  # type: list[OldSetting]
    for path in _files(work.record.workspace, manifest):
        fatal += [setting for setting in _of_file(path, path, manifest) if setting["change"]]
    if fatal:
        places = [setting["place"] for setting in fatal]
        problem = "The server was not started, because these settings only work on the old machine: "
        raise FleetError(problem + name_list(places, len(places)), remedy=remedy_for(fatal), reason="settings")


def _has_moved(manifest):
    # type: (Manifest) -> bool
    return manifest.get(MACHINE, {}).get("is_original") is False or responded_elsewhere(manifest)


def _files(listed_in, manifest):
    # type: (str, Manifest) -> t.Iterator[str]
    """Yield the small files of the configuration. listed_in: the backup, or a copy of it without the data."""
    tops = [os_path(path) for path in manifest["configuration"] + manifest["supporting"]]
    data = [os_path(path) for path in manifest["data"].values()]
    for path, entry in listing.entries(listed_in):
        if entry["type"] != "file" or not listing.is_covered(path, tops) or listing.is_covered(path, data):
            continue
        if is_small_file(os.path.join(listed_in, manifests.FILES + path)):
            yield path


def _old_names(manifest):
    # type: (Manifest) -> list[str]
    """Return the old machine's names and addresses, without those that this one has too."""
    machine = manifest[MACHINE]
    names = {manifest["hostname"], manifest["hostname"].partition(".")[0], manifest["host"]}
    shared = {machine["hostname"], machine["hostname"].partition(".")[0], machine["host"], "localhost"}
    # A machine may be named after its server, whose paths and variables would then all match.
    shared.update([manifest["product"], manifest["server"]["package"]["name"], "influxdb", "influx"])
    return sorted(names - shared) + list(machine["lost_addresses"])


def _mentions(text, manifest):
    # type: (str, Manifest) -> bool
    for name in _old_names(manifest):
        if re.search(r"(?<![\w.-]){0}(?![\w-])".format(re.escape(name)), text, re.IGNORECASE):
            return True
    return False


def _of_file(path, copy, manifest):
    # type: (str, str, Manifest) -> t.Iterator[OldSetting]
    text = read_text(copy)
    hosts = hosts_of(copy) if CERTIFICATE.search(text) else set()
    if (
        any(name.lower() in hosts for name in _old_names(manifest))
        and manifest[MACHINE]["hostname"].lower() not in hosts
    ):
        yield {"place": "the certificate " + path_text(path), "change": ""}
    if not SETTINGS_FILE.search(path):
        return
    for number, line in _active_lines(text):
        key = KEY.match(line)
        place = "{0} line {1} ({2})".format(path_text(path), number, key.group(1) if key else "continued")
        erlang_name = ERLANG_NAME.match(line)
        if erlang_name:  # the shard map has that name, so it must stay
            if _changes_erlang_name(erlang_name.group(1), manifest):
                yield {"place": place, "change": "write the whole Erlang name, " + manifest["server"]["node"]}
        elif any(_cannot_listen(host, manifest) for host in _listening_hosts(line)):
            yield {"place": place, "change": CHANGE_ADDRESSES}
        elif _mentions(line, manifest):
            yield {"place": place, "change": ""}


def _active_lines(text):
    # type: (str) -> t.Iterator[tuple[int, str]]
    """Yield the numbered lines, without comments and without the sections of InfluxDB's disabled inputs."""
    sections = [[]]  # type: list[list[tuple[int, str]]]
    for number, line in enumerate(text.splitlines(), 1):
        if line.lstrip().startswith("["):
            sections.append([])
        sections[-1].append((number, COMMENT.sub("", line)))
    for section in filter(None, sections):
        _number, header = section[0]
        if not INPUT.match(header) or any(ENABLED.match(line) for _number, line in section):
            for number, line in section:
                yield number, line


def _listening_hosts(line):
    # type: (str) -> t.Iterator[str]
    for value in LISTENS.findall(line):
        for address in value.split(","):
            if not re.match(r":\d+$", address):
                yield split_address(address)[0]
    for numbers in ERLANG_INTERFACE.findall(line):
        yield ".".join(numbers)


def _cannot_listen(host, manifest):
    # type: (str, Manifest) -> bool
    return host not in ANY_ADDRESS and has_lost_address(manifest, host)


def _changes_erlang_name(configured, manifest):
    # type: (str, Manifest) -> bool
    """Return whether Erlang would complete a name with another host name than it had."""
    if "@" in configured or manifest["server"].get("container"):
        return False
    old_host = manifest["server"]["node"].partition("@")[2]
    return old_host not in (socket.gethostname(), socket.gethostname().partition(".")[0], socket.getfqdn())


def _of_container(description, manifest):
    # type: (dict[str, t.Any], Manifest) -> t.Iterator[OldSetting]
    for name, value in sorted(variables(description["container"]).items()):
        if name != "NODENAME" and _mentions(value, manifest):
            yield {"place": "the container's variable " + name, "change": ""}


def _require_publishable(description):
    # type: (dict[str, t.Any]) -> None
    """Refuse a container whose ports would be published on an address that this machine lacks."""
    if description["files"] and all(os.path.exists(path) for path in description["files"]):
        return  # the operator's own definition decides
    for bindings in (description["container"]["HostConfig"].get("PortBindings") or {}).values():
        for binding in bindings or ():
            address = binding.get("HostIp")
            if not address or not is_elsewhere(address):
                continue
            problem = "The container publishes port {0} on {1}, which is not an address of this machine"
            remedy = "give the machine that address, or restore by hand (docs/restore_by_hand.md)"
            if description["files"]:
                remedy = "copy {0} from the backup's files/ to this machine, change the address there, and run again"
                remedy = remedy.format(name_list(description["files"]))
            raise FleetError(problem.format(binding["HostPort"], address), remedy=remedy, reason="settings")
