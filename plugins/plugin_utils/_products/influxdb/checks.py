# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight checks of an InfluxDB node's service, package, configuration and API."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass

from ....module_utils._errors import problem_of, split_remedy
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..._versions import Release, dotted, release, same
from .check_runner import (
    REASON_ABOVE,
    Check,
    Target,
    fact,
    run_all,
)
from .membership import membership_findings
from .records import InfluxNode
from .storage_checks import STORAGE_CHECKS
from .tls_files import mode_remedy

BACKUP_KINDS: Mapping[str, Release] = {
    "metadata": (0, 10),
    "legacy": (0, 10),
    "portable": (1, 5),
    "none-acknowledged": (0, 10),
}
"""The first version that supports each kind of backup."""


def check(node: InfluxNode, target_version: str, subjects: Collection[str] = ()) -> list[Finding]:
    """Return the node's findings, without duplicates.

    subjects limits the checks to these id prefixes, and leaves out the findings of the configuration merge.
    """
    checks = [row for row in CHECKS if not subjects or row.id.partition("-")[0] in subjects]
    findings = run_all(checks, node, Target(target_version), _causes(node))
    if not subjects:
        findings += membership_findings(node)
        findings += _config_findings(node)
    return list({(item["id"], item["message"]): item for item in findings}.values())


def elsewhere_findings(node: InfluxNode) -> list[Finding]:
    """Return shards-elsewhere alone, for the paths that run no other check of the files. The caller reports a missing fact."""
    checks = [row for row in STORAGE_CHECKS if row.id == "shards-elsewhere"]
    return run_all(checks, node, Target(node["version"]), {"shards": ""})


def _causes(node: InfluxNode) -> Mapping[str, str]:
    """Return why the directories were not inspected, unless config-unreadable already explains it."""
    if node.get("config_error"):
        return {"shards": "", "owners": ""}
    if "folders_error" in node:
        return {"shards": node["folders_error"], "owners": node["folders_error"]}
    return {}


def _config_findings(node: InfluxNode) -> list[Finding]:
    """Return the findings of the configuration merge."""
    passed: Iterable[Finding] | None = node.get("config_findings")
    if passed is not None:
        return list(passed)
    if node.get("config_error"):
        return []
    return [
        finding(
            "config-findings-unchecked",
            "error",
            "The configuration could not be merged for the target version",
            REASON_ABOVE,
        )
    ]


def _service_name(node: InfluxNode) -> str:
    return str((node.get("service") or {}).get("name") or "influxdb")


@dataclass(frozen=True)
class ApiFailure:
    """The finding id and remedy for one failure reason of influxdb_info."""

    id: str
    remedy: str


API_FAILURES: Mapping[str, ApiFailure] = {
    "credentials": ApiFailure(
        "api-credentials",
        "set influxdb_admin_user and influxdb_admin_password to those of a user who was created WITH ALL PRIVILEGES",
    ),
    "tls": ApiFailure(
        "api-tls",
        "set influxdb_ca_path to the CA that signed the certificate, or influxdb_api_host to a name in it;"
        " renew it if it has expired; set influxdb_api_port if another server uses that port",
    ),
    "library": ApiFailure(
        "api-unreachable",
        "install influxdb 5.3.0 or newer there, or set influxdb_api_delegate to another host (default: localhost)",
    ),
    "server": ApiFailure(
        "api-unreachable",
        "check that influxdb_api_host and influxdb_api_port point to InfluxDB's HTTP API, and check the server's log",
    ),
    "unreachable": ApiFailure(
        "api-unreachable",
        "check that [http] is enabled and that no firewall blocks it; correct influxdb_api_host, influxdb_api_port or"
        " influxdb_api_delegate; raise influxdb_timeout if the server is slow",
    ),
}


HTTP_OFF = ApiFailure(
    "api-off",
    'set [http] enabled = true (bind-address = "127.0.0.1:8086" keeps it local), restart the service and run again',
)


def _api_failure(node: InfluxNode) -> ApiFailure:
    if fact(node, "settings.http.enabled") is False:
        return HTTP_OFF
    return API_FAILURES.get(str(node["api"].get("reason")), API_FAILURES["unreachable"])


def _api(id_: str) -> Callable[[InfluxNode, Target], str | None]:
    def inspect(node: InfluxNode, target: Target) -> str | None:
        api = node["api"]
        if api["reached"] or _api_failure(node).id != id_ or _explains_api_failure(node):
            return None
        return problem_of(str(api.get("message") or "")) or "The HTTP API could not be queried"

    return inspect


def _api_off(node: InfluxNode, target: Target) -> str | None:
    if node["api"]["reached"] or _api_failure(node) is not HTTP_OFF:
        return None
    return "The HTTP API is off ([http] enabled = false), so the data cannot be verified"


def _explains_api_failure(node: InfluxNode) -> bool:
    """Return whether a stopped service or an unreadable configuration already explains an API failure."""
    return bool(node.get("config_error")) or fact(node, "service.active") is False


def _foreign(node: InfluxNode) -> list[Facts]:
    """Return the influxd processes outside the service. They only matter if the service is stopped."""
    processes = node.get("processes") or ()
    if any(process["service"] for process in processes):
        return []
    return list(processes)


def _other_service(node: InfluxNode) -> str:
    """Return the name of another service that runs influxd, or ""."""
    return next((str(one["unit"]).removesuffix(".service") for one in _foreign(node) if one.get("unit")), "")


def _service_unknown(node: InfluxNode, target: Target) -> str | None:
    if node["service"]["exists"]:
        return None
    other = _other_service(node)
    return f"There is no service {_service_name(node)}{f'; influxd runs as the service {other}' if other else ''}"


def _service_remedy(node: InfluxNode, target: Target) -> str:
    other = _other_service(node)
    if other:
        return f"set influxdb_service: {other}"
    return "set influxdb_service to its name, or install the packaged service and let it run influxd"


def _not_running(node: InfluxNode, target: Target) -> str | None:
    service = node["service"]
    if service["active"] or not service["exists"] or _foreign(node):
        return None
    return f"The service {_service_name(node)} is not running"


def _process_foreign(node: InfluxNode, target: Target) -> str | None:
    foreign = _foreign(node)
    if not foreign or fact(node, "service.exists") is False:
        return None
    first, other = foreign[0], _other_service(node)
    if other:
        return f"influxd runs as the service {other}, and the service {_service_name(node)} is not running"
    return f"influxd runs as process {first['pid']} of user {first['user']}, which no service started"


def _process_remedy(node: InfluxNode, target: Target) -> str:
    other, name = _other_service(node), _service_name(node)
    if other:
        return f"set influxdb_service: {other}, if that is the server to upgrade; otherwise stop it and start {name}"
    return (
        f"stop it (kill {_foreign(node)[0]['pid']}), start the service {name}, and check that it serves the same data"
    )


def _package_none(node: InfluxNode, target: Target) -> str | None:
    package = node["package"]
    return (
        None
        if package.get("manager") and package.get("version")
        else "influxd was not installed from a package or an archive"
    )


def _package_mismatch(node: InfluxNode, target: Target) -> str | None:
    package, running = str(node["package"].get("version") or ""), str(node["version"])
    if not package or same(package, running) or same(package, target.version):
        return None  # an interrupted run leaves the target installed under the old process; the next run finishes that
    return f"The installed package is {package}, the running server is {running}"


def _config_unreadable(node: InfluxNode, target: Target) -> str | None:
    if error := node.get("config_error"):
        return f"The configuration {node['config_path']} cannot be used: {split_remedy(error)[0]}"
    return None if node.get("settings") else f"The configuration {node['config_path']} was not read"


def _config_remedy(node: InfluxNode, target: Target) -> str:
    advice = split_remedy(node.get("config_error") or "")[1] or "correct the file and check that influxd starts with it"
    return f"{advice}; if influxd reads another file, set influxdb_config_path to it"


def _rollback_none(node: InfluxNode, target: Target) -> str | None:
    rollback = node["rollback"]
    if rollback["available"]:
        return None
    return problem_of(str(rollback.get("reason") or "")) or "No package of the running version is available"


def backup_bytes(kind: str, shards: Facts) -> int:
    """Return the maximum size of a backup of this kind."""
    parts = ("meta_bytes", "data_bytes", "wal_bytes") if kind in ("legacy", "portable") else ("meta_bytes",)
    return sum(int(shards[part]) for part in parts)


def _backup_kind(node: InfluxNode, target: Target) -> str | None:
    kind, version = node["backup_kind"], str(node["version"])
    if kind not in BACKUP_KINDS:
        return f"{kind!r} is not a kind of backup; expected one of {', '.join(BACKUP_KINDS)}"
    if release(version) >= BACKUP_KINDS[kind]:
        return None
    return f"influxd {version} cannot make a {kind} backup; that needs {dotted(BACKUP_KINDS[kind])} or later"


def _superseded(node: InfluxNode, target: Target) -> str | None:
    if target.release not in ((1, 12, 2), (1, 12, 3)):
        return None
    return f"{target.version} is superseded by 1.12.4, which fixes a crash of the tsi1 index under concurrent writes and queries"


def _checks_modes(node: InfluxNode, target: Target) -> bool:
    return (
        target.release >= (1, 12, 3)
        and bool(fact(node, "settings.http.https"))
        and not fact(node, "settings.http.ignores_modes")
    )


def _too_open(node: InfluxNode) -> dict[str, tuple[int, int]]:
    """Return the mode and the limit of each TLS file that exceeds it (v1.12.3 pkg/tlsconfig/certconfig.go)."""
    modes = {one["item"]: int(one["stat"].get("mode", "0"), 8) & 0o777 for one in node["tls_files"]}
    limits = {node["settings"]["http"]["certificate"]: 0o644, node["settings"]["http"]["key"]: 0o600}
    return {path: (modes[path], limit) for path, limit in limits.items() if modes[path] & ~limit}


def _tls_modes(node: InfluxNode, target: Target) -> str | None:
    found = [f"{path} has mode {mode:04o}, the limit is {limit:04o}" for path, (mode, limit) in _too_open(node).items()]
    return f"{target.version} does not start with these TLS files: {'; '.join(found)}" if found else None


def _tls_remedy(node: InfluxNode, target: Target) -> str:
    user, config = node["service"]["user"], node["config_path"]
    steps = [mode_remedy(path, limit, user, config) for path, (_mode, limit) in _too_open(node).items()]
    return f"{'; '.join(steps)}; or set https-insecure-certificate = true in [http], which turns this check off"


CHECKS = (
    Check(
        "service-unknown",
        "error",
        "a service manages influxd",
        ("service.exists",),
        _service_unknown,
        _service_remedy,
    ),
    Check(
        "service-not-running",
        "error",
        "the service is running",
        ("service.exists", "service.active"),
        _not_running,
        "start it and check that it responds; the data of a stopped server cannot be verified",
    ),
    Check(
        "process-foreign",
        "error",
        "influxd runs under its service",
        ("processes",),
        _process_foreign,
        _process_remedy,
    ),
    Check(
        "package-none",
        "error",
        "influxd was installed from a package",
        ("package",),
        _package_none,
        "set influxdb_package to the package that owns influxd, or influxdb_service to the service that runs it. If that package is"
        " influxdb2, choose a target of 2.x; only dbfleet.upgrade.rollback returns to 1.x",
    ),
    Check(
        "package-mismatch",
        "error",
        "the running server is the installed package",
        ("version", "package"),
        _package_mismatch,
        "restart the service, or install the package of the running version",
    ),
    Check(
        "config-unreadable",
        "error",
        "the configuration can be read",
        ("config_path",),
        _config_unreadable,
        _config_remedy,
    ),
    *(
        Check(id_, "error", description, ("api.reached",), _api(id_), lambda node, target: _api_failure(node).remedy)
        for id_, description in (
            ("api-credentials", "the credentials are accepted"),
            ("api-tls", "the server's certificate is trusted"),
            ("api-unreachable", "the HTTP API responds"),
        )
    ),
    Check("api-off", "error", "the HTTP API is on", ("api.reached",), _api_off, HTTP_OFF.remedy),
    *STORAGE_CHECKS,
    Check(
        "tls-permissions",
        "error",
        "the target accepts the TLS files",
        ("tls_files",),
        _tls_modes,
        _tls_remedy,
        _checks_modes,
    ),
    Check("target-superseded", "warning", "the target has known defects", (), _superseded, "upgrade to 1.12.4 instead"),
    Check(
        "backup-kind",
        "error",
        "the running version can make this kind of backup",
        ("version", "backup_kind"),
        _backup_kind,
        "set influxdb_backup to another kind for this node",
    ),
    Check(
        "rollback-none",
        "blocker",
        "a rollback package is available",
        ("rollback.available",),
        _rollback_none,
        "set fleet_rollback_package to the package of the running version; without it the node cannot be rolled back",
    ),
)
"""All checks, in report order."""
