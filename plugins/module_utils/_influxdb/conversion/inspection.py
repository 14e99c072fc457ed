# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Inspects a node for influxdb2_node_info and influxdb2_change_info, without changing it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
import time

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError, error_in, problem_of
from ..._evidence import sentences_of, subjects_of
from ..._host import procfs, restart, unit_environment
from ..._host.account import account_for, has_access
from ..._host.command import run_command
from ..._host.paths import matches, os_path, path_text
from ..._host.store import read_json
from ..._http.ready import Probe
from ..._packages.queries import read_only_manager
from ..._runtime.current import runtime
from ..._service import baseline
from ..._service.observer import digest
from ..._swap.backup import Backup
from ..._version_rules.influxdb import V2, V2_PREFIX
from ..api.node_client import Api
from ..formats import meta_file
from ..formats.shards import survey
from ..observe import endpoint, pending
from ..observe.observer import InfluxdbObserver
from ..schedule import health
from ..schedule.outages import Ledger
from ..snapshot import snapshot
from ..storage import field_index
from ..v2 import metastore, queues, settings, startup, store
from ..v2.api2 import Api2
from ..v2.downgrade import Downgrade
from ..verify.catalog import Catalog
from . import conversion, losses, metadata_conversion, query_sources, reserved_tags
from .last_writer import last_writer

SERVERS = "servers.json"
"""In a change's backup directory: the settings of the old and the new version."""
STARTS_SERVER = re.compile(r"(?m)^\s*(?:(?:ExecStart|Type|PIDFile)\s*=|EnvironmentFile\s*=\s*$)")
"""Matches a drop-in that sets how the server is started, or that clears the unit's environment files."""
GRANT_ACCESS = ("Token", "V1 authorization", "User", "The password", "Membership")
"""Beginnings of the names of what lets a client in."""


# influxdb2_node_info


def changes(state_dir, backups):
    # type: (str, list[str]) -> list[dict[str, t.Any]]
    """Return the id and servers.json of each change to 2.x, oldest first."""
    paths = {name: os.path.join(state_dir, "backup", name, SERVERS) for name in backups}
    by_time = sorted((os.path.getmtime(path), name) for name, path in paths.items() if os.path.exists(path))
    return [dict(_read_servers(paths[name]), id=name) for _time, name in by_time]


def _read_servers(path):
    # type: (str) -> dict[str, t.Any]
    servers = read_json(path)
    if "old" not in servers or "new" not in servers:
        remedy = (
            "restore the file from a backup, or move the directory away, which gives up the rollback of that change"
        )
        raise FleetError("{0} cannot be read".format(path_text(path)), remedy=remedy)
    return servers


def describe_server(params, service, processes=()):
    # type: (dict[str, t.Any], dict[str, t.Any], t.Any) -> dict[str, t.Any]
    """Return the settings of the service's next start, its shards, and what its API says. A part that fails has msg.

    With processes, the API is looked for at their sockets if it is not where the settings say.
    """
    try:
        environment = settings.next_environment(service)
        config_candidates = settings.config_files(environment)
        values = settings.read(params["program"], environment, runtime().account(params["program"], service))
        summary = settings.summary(values)
    except FleetError as error:
        return dict(error.fields())
    except EnvironmentError as error:
        return {"msg": str(error)}

    existing_configs = [path for path in config_candidates if os.path.isfile(path)]
    config_path = existing_configs[0] if existing_configs else config_candidates[0]

    bolt_path = os_path(summary["bolt_path"])
    open_files = set(runtime().descriptors(service["pid"]).values()) if service["pid"] else set()
    # The running server uses another bolt file than its next start would.
    has_other_bolt = bool(open_files) and os.path.realpath(bolt_path) not in open_files
    was_open = os.path.realpath(bolt_path) in {procfs.original_path(path) for path in open_files}
    shards = _survey_shards(summary, service)
    if open_files:
        storage_error = error_in(shards, "").problem
    else:
        storage_error = "the open files of the service's process cannot be listed"

    running_http = endpoint.running_http(processes, summary["http"])
    reached = dict(summary, http=running_http or summary["http"])
    server = _query(params, reached)
    if "version" in server and _was_edited_since_start(config_path, service["pid"]):
        changes = pending.of_v2(Api2(_connection(params, reached)), values, environment["PWD"])
        server.update(pending=sentences_of(changes), pending_subjects=subjects_of(changes))
    version = server.get("version") or ""
    serves_2x = version.lstrip("v").startswith(V2_PREFIX)
    if serves_2x and not has_other_bolt:
        engine_path = os_path(os.path.dirname(summary["data_dir"]))
        server.update(_in_metadata(bolt_path, engine_path, params["state_dir"]))
        server["unsaved_deletion"] = field_index.may_have_deletion(os_path(summary["data_dir"]))
        try:
            server["replications"] = queues.backlogs(os_path(summary["sqlite_path"]), engine_path, time.time())
        except (FleetError, EnvironmentError) as error:
            server["replications_error"] = problem_of(error)

    return {
        "settings": dict(summary, config_files=config_candidates),
        "running_http": running_http,
        "config_path": config_path,
        "has_config": bool(existing_configs) and os.path.getsize(config_path) > 0,
        "use_hashed_tokens": settings.configured_flag("use-hashed-tokens", environment, config_path),
        "other_bolt": has_other_bolt,
        "lost_bolt": was_open and not os.path.exists(bolt_path),
        "storage_error": storage_error,
        "shards": shards,
        "server": server,
        "wrote": last_writer(server, summary["bolt_path"], runtime().layout.root),
    }


def _survey_shards(summary, service):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    directories = {"meta_dir": summary["bolt_path"], "data_dir": summary["data_dir"], "wal_dir": summary["wal_dir"]}
    try:
        return survey(dict(directories, user=service["user"], group=None, process=service["pid"]))
    except FleetError as error:
        return dict(error.fields())


def _was_edited_since_start(config_path, pid):
    # type: (str, t.Optional[int]) -> bool
    """Return whether the configuration is newer than the process. False if its binary has been replaced since."""
    if not pid:
        return False
    process = procfs.process(pid)
    if not process or process.replaced:
        return False
    return bool(restart.is_newer(config_path, process.started))


def _in_metadata(bolt_path, engine_path, state_dir):
    # type: (str, str, str) -> dict[str, t.Any]
    """Return what the bolt file shows about a running server. A part that cannot be read has an error instead."""
    backups = os.path.join(os_path(state_dir), "backup")
    result = {}  # type: dict[str, t.Any]
    try:
        result["start_obstacles"] = startup.obstacles(bolt_path, engine_path)
        outages = Ledger(os_path(state_dir)).recorded_outages()
        result["failing_tasks"] = health.failing(bolt_path, _latest_baseline(backups), outages)
    except FleetError as error:
        result["metadata_error"] = problem_of(error)

    stale_passwords = set()
    for record_path in matches(backups, os.path.join("*", conversion.RECORD)):
        try:
            # A record that cannot be read counts as that of a conversion in effect.
            phase = read_json(record_path).get("phase", conversion.CONVERTED)
            if phase == conversion.CONVERTED:
                stale_passwords.update(losses.stale_passwords(bolt_path, os.path.dirname(record_path)))
        except FleetError as error:
            result["passwords_error"] = problem_of(error)
    return dict(result, stale_passwords=sorted(stale_passwords))


def _latest_baseline(backups):
    # type: (str) -> dict[str, t.Any]
    """Return the service as it was observed before the last change, or {}."""
    paths = matches(backups, os.path.join("*", baseline.NAME))
    observations = [read_json(path).get("observation", {}) for path in paths]
    if not observations:
        return {}
    return max(observations, key=lambda observation: observation.get("time", 0))


def _connection(params, summary):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    """Return the parameters of Api2 for a server with this summary of its settings."""
    http = summary["http"]
    url = endpoint.url_of(http)
    certificate = http["certificate"] if http["https"] else None
    return dict(params, url=url, certificate=certificate, username=None, password=None, bolt_path=summary["bolt_path"])


def _query(params, summary):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    """Return the server's version. If its API cannot be used, return msg and reason, and the version as running."""
    options = _connection(params, summary)
    version = Probe(options["url"] + "/ping", certificate=options["certificate"]).request(params["timeout"]).version
    try:
        api = Api2(options)
        if V2.applies_to(api.version):
            api.require_operator()
    except FleetError as error:
        return dict(error.fields(), reason=error.facts.get("reason"), running=version)
    return {"version": version}


def custom_start_files(service, package):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    """Return the files that would start the other major version with this one's command.

    Those are a unit or init script that is not as the package brought it, and drop-ins that set how the server starts.
    """
    if package["manager"] not in ("dpkg", "rpm"):
        return []
    manager = read_only_manager(package["manager"] == "rpm", run_command)
    units = service["unit_files"][:1]
    drop_ins = service["unit_files"][1:]
    start_files = units or service["scripts"]
    edited = [path for path in start_files if os.path.isfile(path) and not manager.brought(package["name"], path)]
    return edited + [path for path in drop_ins if STARTS_SERVER.search(procfs.read_text(path))]


# influxdb2_change_info


def before_conversion(params):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Describe the service and the metadata of 1.x, and the place of 2.x."""
    observer = InfluxdbObserver(params["source"], {})
    observed = observer.observe()
    if observed["errors"]:
        raise FleetError("; ".join(observed["errors"]))
    old = snapshot.directories(params["source"])
    new = snapshot.directories(params)
    stored = meta_file.load(os.path.join(old["meta"], "meta.db"))
    try:
        obstacle = conversion.obstacle(old, new)
        if not obstacle:
            obstacle = _unwritable(new, account_for(params["source"]["program"], observer.service))
    except FleetError as error:
        obstacle = problem_of(error)
    kinds = ("settings", "defaults", "anonymous", "administrators", "jobs")
    api = Api(params["source"])
    return {
        "observation": {kind: observed[kind] for kind in kinds},
        "buckets": metadata_conversion.buckets_by_name(stored),
        "grants": metastore.grants(stored),
        "without_policy": _databases_without_policy(stored),
        "reserved_tags": reserved_tags.find(api, stored["databases"], params["period"]),
        "queries": query_sources.survey(api, stored),
        "runtime": _go_variables(observer.service),
        "overrides": _overrides(observer.service),
        "obstacle": obstacle,
        "disk": conversion.disk_space(old, new),
    }


def _databases_without_policy(stored):
    # type: (dict[str, t.Any]) -> list[str]
    return [database["name"] for database in stored["databases"] if not database["retention_policies"]]


def _go_variables(service):
    # type: (dict[str, t.Any]) -> dict[str, str]
    """Return the variables for the Go runtime in the service's environment files."""
    variables = unit_environment.of_files(service["environment_files"], run_command)
    return {name: value for name, value in variables.items() if re.match("GO[A-Z]+$", name)}


def _overrides(service):
    # type: (dict[str, t.Any]) -> dict[str, dict[str, str]]
    """Return the source and the value's digest of each variable that outlasts the unit of 1.x and configures 2.x."""
    kept = unit_environment.with_another_unit(service["name"], run_command, [settings.CONFIG_PATH])
    overrides = {}
    for name, (value, source) in kept.items():
        if value and settings.SETTING_VARIABLE.match(name):
            overrides[name] = {"digest": digest(value), "source": source}
    return overrides


def _unwritable(new, account):
    # type: (dict[str, str], t.Any) -> str
    """Return a message if the service cannot write to an existing directory of 2.x, or else ""."""
    # The conversion gives the service only the directories that it creates.
    directories = (os.path.dirname(new["bolt"]), os.path.dirname(new["data"]))
    denied = [path for path in directories if os.path.isdir(path) and not has_access(account, "w", path)]
    if not denied:
        return ""
    return "The service's user cannot write to " + path_text(denied[0])


def rollback_losses(params):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return the objects that a rollback loses or reverts, and those among them that regain access."""
    dirs = snapshot.directories(params)
    backup_dir = os_path(params["backup_dir"])
    record = conversion.read_record(backup_dir)
    if record:
        return _losses_of_return(record, dirs, backup_dir, params["restore"])
    saved = snapshot.before_upgrade(backup_dir)
    if params["restore"] and saved:
        return _losses_of_restore(saved, dirs, params["token"] or "")
    Catalog(dirs)  # raises if it is damaged
    downgrade = Downgrade(dirs, backup_dir, params["token"] or "", params.get("downgrade_to") or "")
    if not downgrade.is_migrated():
        return {"lost": [], "regain_access": []}
    return {"lost": downgrade.losses(), "regain_access": []}


def _losses_of_return(record, dirs, backup_dir, discards):
    # type: (dict[str, t.Any], dict[str, str], str, bool) -> dict[str, t.Any]
    """Return the losses of a rollback to 1.x, and the files of 2.x that were edited."""
    result = {"lost": [], "regain_access": []}  # type: dict[str, t.Any]
    has_served = record["phase"] == conversion.CONVERTED and not conversion.is_placeholder(dirs["bolt"])
    if has_served:
        result = losses.of_rollback(record, dirs, backup_dir, discards)
        if not discards:
            result["subscriptions"] = losses.subscriptions_of_1x(record, backup_dir)
    copies = Backup(os.path.join(backup_dir, "swap"))
    return dict(result, edited=[path for path in sorted(copies.placed()) if copies.was_edited(path)])


def _losses_of_restore(saved, dirs, token):
    # type: (snapshot.Snapshot, dict[str, str], str) -> dict[str, t.Any]
    """Return the losses of a return to a snapshot of 2.x."""
    then = Catalog(saved.dirs).items
    now = Catalog(dirs).items
    names = [name for name in set(then).union(now) if not name.startswith("Shard ")]
    changed = sorted(name for name in names if then.get(name) != now.get(name))
    return {
        "lost": changed,
        "regain_access": [name for name in changed if name in then and name.startswith(GRANT_ACCESS)],
        "loses_token": not store.Store(saved.dirs["bolt"], only=[store.TOKENS]).authorization(token),
    }
