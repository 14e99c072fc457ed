# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspects a node for influxdb2_node_info and influxdb2_change_info, without changing it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ..._errors import FleetError, problem_of
from ..._host import procfs, restart, unit_environment
from ..._host.account import account_for, has_access
from ..._host.command import run_command
from ..._host.paths import matches, os_path, path_text
from ..._host.store import read_json
from ..._http.ready import Probe
from ..._packages.queries import read_only_manager
from ..._runtime.current import runtime
from ..._service.observer import digest
from ..._swap.backup import Backup
from ..formats import meta_file
from ..formats.shards import survey
from ..observe import pending
from ..observe.observer import InfluxdbObserver
from ..snapshot import snapshot
from ..v2 import metastore, settings, startup, store
from ..v2.api2 import Api2
from ..v2.downgrade import Downgrade
from ..verify.catalog import Catalog
from . import conversion, losses
from .last_writer import last_writer

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

SERVERS = "servers.json"
"""In a change's backup directory: the settings of the old and the new version."""
STARTS_SERVER = re.compile(r"(?m)^\s*(?:(?:ExecStart|Type|PIDFile)\s*=|EnvironmentFile\s*=\s*$)")

GRANT_ACCESS = ("Token", "V1 authorization", "User", "The password", "Membership")
"""Beginnings of the names of what lets a client in."""


def changes(state_dir, backups):
    # type: (str, List[str]) -> List[Dict[str, Any]]
    """Return the id and servers.json of each change to 2.x, oldest first."""
    paths = {name: os.path.join(state_dir, "backup", name, SERVERS) for name in backups}
    saved = sorted((os.path.getmtime(path), name) for name, path in paths.items() if os.path.exists(path))
    return [dict(read_json(paths[name]), id=name) for _time, name in saved]


def describe_server(params, service):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    """Return the settings of the service's next start, its shards, and what its API says. A part that fails has msg."""
    try:
        environment = settings.next_environment(service)
        candidates = settings.config_files(environment)
        values = settings.read(params["program"], environment, runtime().account(params["program"], service))
        found = settings.summary(values)
    except (FleetError, EnvironmentError) as error:
        return {"msg": str(error)}
    present = [path for path in candidates if os.path.isfile(path)]
    result = {"settings": dict(found, config_files=candidates), "config_path": (present or candidates)[0]}  # type: Dict[str, Any]
    result.update(has_config=bool(present and os.path.getsize(present[0])), other_bolt=_other_bolt(service["pid"], found["bolt_path"]))
    try:
        directories = {"meta_dir": found["bolt_path"], "data_dir": found["data_dir"], "wal_dir": found["wal_dir"]}
        result["shards"] = survey(dict(directories, user=service["user"], group=None, process=service["pid"]))
    except FleetError as error:
        result["shards"] = {"msg": str(error)}
    server, process = _query(params, found), service["pid"] and procfs.process(service["pid"])
    if "version" in server and process and not process.replaced and restart.is_newer(result["config_path"], process.started):
        server["pending"] = pending.of_v2(Api2(_connection(params, found)), values, environment["PWD"])
    if (server.get("version") or "").lstrip("v").startswith("2.") and not result["other_bolt"]:
        server.update(_in_metadata(os_path(found["bolt_path"]), os_path(os.path.dirname(found["data_dir"])), params["state_dir"]))
    return dict(result, server=server, wrote=last_writer(server, found["bolt_path"], runtime().layout.root))


def _in_metadata(bolt_path, engine_path, state_dir):
    # type: (str, str, str) -> Dict[str, Any]
    records = matches(os_path(state_dir), os.path.join("backup", "*", conversion.RECORD))
    try:
        obstacles = startup.obstacles(bolt_path, engine_path)
        stale = {name for path in records for name in losses.stale_passwords(bolt_path, os.path.dirname(path))}
    except FleetError:  # the check of the data reports a damaged file
        return {}
    return {"start_obstacles": obstacles, "stale_passwords": sorted(stale)}


def _other_bolt(pid, path):
    # type: (Any, str) -> bool
    """Return whether a running server has another bolt file open than its next start would take."""
    opened = runtime().descriptors(pid) if pid else {}
    return bool(opened) and os.path.realpath(os_path(path)) not in opened.values()


def _connection(params, found):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    http = found["http"]
    url = "{0}://{1}".format("https" if http["https"] else "http", http["address"])
    certificate = http["certificate"] if http["https"] else None
    return dict(params, url=url, certificate=certificate, username=None, password=None, bolt_path=found["bolt_path"])


def _query(params, found):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    options = _connection(params, found)
    version = Probe(options["url"] + "/ping", certificate=options["certificate"]).request(params["timeout"]).version
    try:
        api = Api2(options)
        if api.version >= [2]:
            api.require_operator()
    except FleetError as error:
        return {"msg": str(error), "reason": error.facts.get("reason"), "running": version}
    return {"version": version}


def custom_start_files(service, package):
    # type: (Dict[str, Any], Dict[str, Any]) -> List[str]
    """Return the files that would start the other major version with this one's command: edited ones, and such drop-ins."""
    if package["manager"] not in ("dpkg", "rpm"):
        return []
    records = read_only_manager(package["manager"] == "rpm", run_command)
    own = service["unit_files"][:1] or service["scripts"]
    edited = [path for path in own if os.path.isfile(path) and not records.brought(package["name"], path)]
    return edited + [path for path in service["unit_files"][1:] if STARTS_SERVER.search(procfs.read_text(path))]


def before_conversion(params):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Describe the service and the metadata of 1.x, and the place of 2.x."""
    observer = InfluxdbObserver(params["source"], {})
    observed = observer.observe()
    if observed["errors"]:
        raise FleetError("; ".join(observed["errors"]))
    old, new = snapshot.directories(params["source"]), snapshot.directories(params)
    stored = meta_file.load(os.path.join(old["meta"], "meta.db"))
    try:
        obstacle = conversion.obstacle(old, new) or _unwritable(new, account_for(params["source"]["program"], observer.service))
    except FleetError as error:
        obstacle = problem_of(error)
    variables = unit_environment.of_files(observer.service["environment_files"], run_command)
    kept = unit_environment.with_another_unit(observer.service["name"], run_command, [settings.CONFIG_PATH])
    return {
        "observation": {
            kind: observed[kind] for kind in ("settings", "defaults", "anonymous", "administrators", "jobs")
        },
        "buckets": metastore.buckets_by_name(stored),
        "grants": metastore.grants(stored),
        "without_policy": [one["name"] for one in stored["databases"] if not one["retention_policies"]],
        "runtime": {name: value for name, value in variables.items() if re.match("GO[A-Z]+$", name)},
        "overrides": {
            name: {"digest": digest(value), "source": source}
            for name, (value, source) in kept.items()
            if value and settings.SETTING_VARIABLE.match(name)
        },
        "obstacle": obstacle,
        "disk": conversion.disk_space(old, new),
    }


def _unwritable(new, account):
    # type: (Dict[str, str], Any) -> str
    """The conversion gives the service only the directories that it creates."""
    present = [path for path in (os.path.dirname(new["bolt"]), os.path.dirname(new["data"])) if os.path.isdir(path)]
    denied = [path for path in present if not has_access(account, "w", path)]
    return "The service's user cannot write to " + path_text(denied[0]) if denied else ""


def rollback_losses(params):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    """Return the objects that a rollback loses or reverts, and those among them that regain access."""
    dirs, backup_dir = snapshot.directories(params), os_path(params["backup_dir"])
    record, saved = read_json(os.path.join(backup_dir, conversion.RECORD)), snapshot.before_upgrade(backup_dir)
    if record:
        copies = Backup(os.path.join(backup_dir, "swap"))
        has_served = record["phase"] == conversion.CONVERTED and not conversion.is_placeholder(dirs["bolt"])
        found = losses.of_rollback(record, dirs, backup_dir, params["restore"]) if has_served else {"lost": [], "regain_access": []}
        return dict(found, edited=[path for path in sorted(copies.placed()) if copies.was_edited(path)])
    if params["restore"] and saved:
        then, now = Catalog(saved.dirs).items, Catalog(dirs).items
        changed = sorted(name for name in set(then).union(now) if then.get(name) != now.get(name) and not name.startswith("Shard "))
        return {
            "lost": changed,
            "regain_access": [name for name in changed if name in then and name.startswith(GRANT_ACCESS)],
            "loses_token": not store.Store(saved.dirs["bolt"], only=[store.TOKENS]).authorization(params["token"] or ""),
        }
    Catalog(dirs)  # raises if it is damaged
    downgrade = Downgrade(dirs, backup_dir, params["token"] or "")
    return {"lost": downgrade.losses() if downgrade.needs_undo() else [], "regain_access": []}
