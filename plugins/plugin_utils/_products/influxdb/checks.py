# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Preflight checks of an InfluxDB node's service, package, configuration and API.

CHECKS, at the end, is the table; it includes the checks of storage_checks.py. Each of its functions returns the problem
as a sentence, or None if the node passes. Every check that applies runs, whatever an earlier one found, and one that
lacks its facts is an error (check_runner.py).

A consequence is not reported beside its cause: a stopped service or an unreadable configuration gives no finding about
an unreachable API. The checks read only the node's record, and never contact the node.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import NamedTuple

from ....module_utils._errors import error_in
from ....module_utils._version_rules.influxdb import (
    BASIC_BACKUPS,
    CHECKS_TLS_MODES,
    PORTABLE_BACKUPS,
    TSI1_CRASH_VERSIONS,
)
from ..._node.checks import finding
from ..._records import Facts, Finding
from ..._versions import Release, dotted, release, same
from . import mutual_tls
from .check_runner import REASON_ABOVE, REPORTED_ELSEWHERE, Check, Target, fact, run_all
from .indexes import uses_tsi1
from .membership import membership_findings
from .records import InfluxNode
from .storage_checks import STORAGE_CHECKS
from .tls_files import CERTIFICATE_LIMIT, KEY_LIMIT, mode_remedy

BACKUP_KINDS: Mapping[str, Release] = {
    "metadata": BASIC_BACKUPS.at,
    "legacy": BASIC_BACKUPS.at,
    "portable": PORTABLE_BACKUPS.at,
    "none-acknowledged": BASIC_BACKUPS.at,
}
"""The first version that supports each kind of backup."""


def check(node: InfluxNode, target_version: str, subjects: Collection[str] = ()) -> list[Finding]:
    """Return the node's findings, without duplicates.

    subjects limits the checks to these id prefixes, and leaves out the findings of membership.py and of the
    configuration merge.
    """
    checks = list(CHECKS)
    if subjects:
        checks = [row for row in CHECKS if row.id.partition("-")[0] in subjects]
    findings = run_all(checks, node, Target(target_version), _causes(node))
    if not subjects:
        findings += membership_findings(node)
        findings += _config_findings(node)
    unique = {(entry["id"], entry["message"]): entry for entry in findings}
    return list(unique.values())


def elsewhere_findings(node: InfluxNode) -> list[Finding]:
    """Run only the check shards-elsewhere, for the paths that run no other check of the files.

    The caller reports it if the fact shards is missing.
    """
    checks = [row for row in STORAGE_CHECKS if row.id == "shards-elsewhere"]
    return run_all(checks, node, Target(node["version"]), {"shards": REPORTED_ELSEWHERE})


def _causes(node: InfluxNode) -> Mapping[str, str]:
    """Return why the directories were not inspected, for the two facts that describe them."""
    if node.get("config_error"):  # the finding config-unreadable explains it
        return {"shards": REPORTED_ELSEWHERE, "owners": REPORTED_ELSEWHERE}
    if "folders_error" in node:
        return {"shards": node["folders_error"], "owners": node["folders_error"]}
    return {}


def _config_findings(node: InfluxNode) -> list[Finding]:
    """Return the findings of the configuration merge, or an error if they are missing without a known cause."""
    merge_findings: Iterable[Finding] | None = node.get("config_findings")
    if merge_findings is not None:
        return list(merge_findings)
    if node.get("config_error"):  # the finding config-unreadable explains it
        return []
    message = "The configuration could not be merged for the target version"
    return [finding("config-findings-unchecked", "error", message, REASON_ABOVE)]


def _service_name(node: InfluxNode) -> str:
    service = node.get("service") or {}
    return str(service.get("name") or "influxdb")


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
        "install influxdb 5.3.0 or newer for the Python that runs Ansible."
        " With another influxdb_api_delegate than localhost, install it for that host's ansible_python_interpreter",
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
NEEDS_CERTIFICATE = ApiFailure("api-tls", mutual_tls.REMEDY)


def _api_failure(node: InfluxNode) -> ApiFailure:
    """Classify a failed query of the API. An unknown reason counts as unreachable."""
    if fact(node, "settings.http.enabled") is False:
        return HTTP_OFF
    reason = str(node["api"].get("reason"))
    if reason in ("tls", "unreachable") and mutual_tls.is_required(node, node.get("version") or ""):
        return NEEDS_CERTIFICATE
    return API_FAILURES.get(reason, API_FAILURES["unreachable"])


def _api_problem(finding_id: str) -> Callable[[InfluxNode, Target], str | None]:
    """Return a check's function that reports a failed query of the API, if the failure has this finding id."""

    def inspect(node: InfluxNode, target: Target) -> str | None:
        api = node["api"]
        if api["reached"] or _api_failure(node).id != finding_id or _explains_api_failure(node):
            return None
        if _api_failure(node) is NEEDS_CERTIFICATE:
            return mutual_tls.PROBLEM
        return error_in(api, "The HTTP API could not be queried", key="message").problem

    return inspect


def _api_remedy(node: InfluxNode, target: Target) -> str:
    return _api_failure(node).remedy


def _api_off(node: InfluxNode, target: Target) -> str | None:
    if node["api"]["reached"] or _api_failure(node) is not HTTP_OFF:
        return None
    return "The HTTP API is off ([http] enabled = false), so the data cannot be verified"


def _explains_api_failure(node: InfluxNode) -> bool:
    """Return whether a stopped service or an unreadable configuration already explains an API failure."""
    return bool(node.get("config_error")) or fact(node, "service.active") is False


def _foreign_processes(node: InfluxNode) -> list[Facts]:
    """Return the influxd processes if none belongs to the service. Beside a running service, others do not matter."""
    processes = node.get("processes") or ()
    if any(process["service"] for process in processes):
        return []
    return list(processes)


def _other_service(node: InfluxNode) -> str:
    """Return the name of another service that runs influxd, or ""."""
    for process in _foreign_processes(node):
        if process.get("unit"):
            return str(process["unit"]).removesuffix(".service")
    return ""


def _service_unknown(node: InfluxNode, target: Target) -> str | None:
    if node["service"]["exists"]:
        return None
    problem = f"There is no service {_service_name(node)}"
    if other_service := _other_service(node):
        problem += f"; influxd runs as the service {other_service}"
    return problem


def _service_remedy(node: InfluxNode, target: Target) -> str:
    if other_service := _other_service(node):
        return f"set influxdb_service: {other_service}"
    return "set influxdb_service to its name, or install the packaged service and let it run influxd"


def _not_running(node: InfluxNode, target: Target) -> str | None:
    service = node["service"]
    if service["active"]:
        return None
    if not service["exists"] or _foreign_processes(node):  # service-unknown or process-foreign reports it
        return None
    return f"The service {_service_name(node)} is not running"


def _process_foreign(node: InfluxNode, target: Target) -> str | None:
    processes = _foreign_processes(node)
    if not processes or fact(node, "service.exists") is False:
        return None
    if other_service := _other_service(node):
        return f"influxd runs as the service {other_service}, and the service {_service_name(node)} is not running"
    process = processes[0]
    return f"influxd runs as process {process['pid']} of user {process['user']}, which no service started"


def _process_remedy(node: InfluxNode, target: Target) -> str:
    service = _service_name(node)
    if other_service := _other_service(node):
        return (
            f"set influxdb_service: {other_service}, if that is the server to upgrade;"
            f" otherwise stop it and start {service}"
        )
    process = _foreign_processes(node)[0]
    return f"stop it (kill {process['pid']}), start the service {service}, and check that it serves the same data"


def _package_none(node: InfluxNode, target: Target) -> str | None:
    package = node["package"]
    if package.get("manager") and package.get("version"):
        return None
    return "influxd was not installed from a package or an archive"


def _package_mismatch(node: InfluxNode, target: Target) -> str | None:
    installed = str(node["package"].get("version") or "")
    running = str(node["version"])
    if not installed or same(installed, running):
        return None
    # An interrupted run leaves the target installed under the old process. The next run finishes that.
    if same(installed, target.version):
        return None
    return f"The installed package is {installed}, the running server is {running}"


def _config_unreadable(node: InfluxNode, target: Target) -> str | None:
    if node.get("config_error"):
        problem = error_in(node, key="config_error").description
        return f"The configuration {node['config_path']} cannot be used: {problem}"
    if not node.get("settings"):
        return f"The configuration {node['config_path']} was not read"
    return None


def _config_remedy(node: InfluxNode, target: Target) -> str:
    remedy = error_in(node, key="config_error").remedy
    if not remedy:
        remedy = "correct the file and check that influxd starts with it"
    return f"{remedy}; if influxd reads another file, set influxdb_config_path to it"


def _rollback_none(node: InfluxNode, target: Target) -> str | None:
    rollback = node["rollback"]
    if rollback["available"]:
        return None
    reason = str(rollback.get("reason") or "")
    return reason or "No package of the running version is available"


def backup_bytes(kind: str, shards: Facts) -> int:
    """Return the maximum size of a backup of this kind. shards is the result of influxdb_shard_info."""
    size = int(shards["meta_bytes"])
    if kind in ("legacy", "portable"):
        size += int(shards["data_bytes"]) + int(shards["wal_bytes"])
    return size


def _backup_kind(node: InfluxNode, target: Target) -> str | None:
    kind = node["backup_kind"]
    version = str(node["version"])
    if kind not in BACKUP_KINDS:
        return f"{kind!r} is not a kind of backup; expected one of {', '.join(BACKUP_KINDS)}"
    if release(version) >= BACKUP_KINDS[kind]:
        return None
    return f"influxd {version} cannot make a {kind} backup; that needs {dotted(BACKUP_KINDS[kind])} or later"


def _superseded(node: InfluxNode, target: Target) -> str | None:
    if target.release not in TSI1_CRASH_VERSIONS or not uses_tsi1(node):
        return None
    return f"{target.version} is superseded by 1.12.4, which fixes a crash of the tsi1 index under concurrent writes and queries"


def _target_checks_tls_modes(node: InfluxNode, target: Target) -> bool:
    if not CHECKS_TLS_MODES.applies_to(target.release):
        return False
    uses_https = bool(fact(node, "settings.http.https"))
    return uses_https and not fact(node, "settings.http.ignores_modes")


class _TlsFile(NamedTuple):
    path: str
    mode: int
    limit: int  # the permission bits that influxd allows


def _too_open_tls_files(node: InfluxNode) -> list[_TlsFile]:
    """Return the TLS files whose mode has a bit that influxd does not allow."""
    modes = {}
    for result in node["tls_files"]:
        modes[result["item"]] = int(result["stat"].get("mode", "0"), 8) & 0o777
    http = node["settings"]["http"]
    # One file can hold both. It then has the limit of the key.
    limits = {http["certificate"]: CERTIFICATE_LIMIT, http["key"]: KEY_LIMIT}
    return [_TlsFile(path, modes[path], limit) for path, limit in limits.items() if modes[path] & ~limit]


def _tls_modes(node: InfluxNode, target: Target) -> str | None:
    files = _too_open_tls_files(node)
    if not files:
        return None
    details = [f"{file.path} has mode {file.mode:04o}, the limit is {file.limit:04o}" for file in files]
    return f"{target.version} does not start with these TLS files: {'; '.join(details)}"


def _tls_remedy(node: InfluxNode, target: Target) -> str:
    user = node["service"]["user"]
    steps = [mode_remedy(file.path, file.limit, user, node["config_path"]) for file in _too_open_tls_files(node)]
    return f"{'; '.join(steps)}; or set https-insecure-certificate = true in [http], which turns this check off"


CHECKS = (
    Check(
        "service-unknown",
        "error",
        "a service manages influxd",
        needs=("service.exists",),
        inspect=_service_unknown,
        remedy=_service_remedy,
    ),
    Check(
        "service-not-running",
        "error",
        "the service is running",
        needs=("service.exists", "service.active"),
        inspect=_not_running,
        remedy="start it and check that it responds; the data of a stopped server cannot be verified",
    ),
    Check(
        "process-foreign",
        "error",
        "influxd runs under its service",
        needs=("processes",),
        inspect=_process_foreign,
        remedy=_process_remedy,
    ),
    Check(
        "package-none",
        "error",
        "influxd was installed from a package",
        needs=("package",),
        inspect=_package_none,
        remedy="set influxdb_package to the package that owns influxd, or influxdb_service to the service that runs it. If that package is"
        " influxdb2, choose a target of 2.x; only dbfleet.upgrade.rollback returns to 1.x",
    ),
    Check(
        "package-mismatch",
        "error",
        "the running server is the installed package",
        needs=("version", "package"),
        inspect=_package_mismatch,
        remedy="restart the service, or install the package of the running version",
    ),
    Check(
        "config-unreadable",
        "error",
        "the configuration can be read",
        needs=("config_path",),
        inspect=_config_unreadable,
        remedy=_config_remedy,
    ),
    Check(
        "api-credentials",
        "error",
        "the credentials are accepted",
        needs=("api.reached",),
        inspect=_api_problem("api-credentials"),
        remedy=_api_remedy,
    ),
    Check(
        "api-tls",
        "error",
        "the server's certificate is trusted",
        needs=("api.reached",),
        inspect=_api_problem("api-tls"),
        remedy=_api_remedy,
    ),
    Check(
        "api-unreachable",
        "error",
        "the HTTP API responds",
        needs=("api.reached",),
        inspect=_api_problem("api-unreachable"),
        remedy=_api_remedy,
    ),
    Check(
        "api-off",
        "error",
        "the HTTP API is on",
        needs=("api.reached",),
        inspect=_api_off,
        remedy=HTTP_OFF.remedy,
    ),
    *STORAGE_CHECKS,
    Check(
        "tls-permissions",
        "error",
        "the target accepts the TLS files",
        needs=("tls_files",),
        inspect=_tls_modes,
        remedy=_tls_remedy,
        applies=_target_checks_tls_modes,
    ),
    Check(
        "target-superseded",
        "blocker",
        "the target has known defects",
        needs=(),
        inspect=_superseded,
        remedy="upgrade to 1.12.4 or later instead",
    ),
    Check(
        "backup-kind",
        "error",
        "the running version can make this kind of backup",
        needs=("version", "backup_kind"),
        inspect=_backup_kind,
        remedy="set influxdb_backup to another kind for this node",
    ),
    Check(
        "rollback-none",
        "blocker",
        "a rollback package is available",
        needs=("rollback.available",),
        inspect=_rollback_none,
        remedy="set fleet_rollback_package to the package of the running version; without it the node cannot be rolled back",
    ),
)
"""All checks, in report order."""
