# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Words which credentials apply after a restore. _restore/outlook/logins.py describes the input."""

from __future__ import annotations

import shlex
from collections.abc import Iterator

from ansible.errors import AnsibleError

from ....module_utils._errors import FleetError
from ....module_utils._restore.outlook.logins import LOCKED, REJECTED
from ..._records import Facts
from ..._report.formatting import names, timestamp
from .scope import Restore

MOST_NAMES = 10
VARIABLES = {
    "influxdb": {"username": "influxdb_admin_user", "password": "influxdb_admin_password"},
    "influxdb2": {"token": "influxdb_token"},
    "couchdb": {"username": "cloudant_db_admin_user", "password": "cloudant_db_admin_password"},
}
"""By the backup's product, the variable of each credential."""
DIFFERENCES = {
    "returning": "Removed or disabled since, and valid again",
    "promoted": "Back to privileges that were revoked since",
    "changed": "Back to the earlier password",
    "rehashed": "Hashed in another way since, so the password may differ",
    "lost": "Added since, and no longer valid",
    "demoted": "Without the privileges that were granted since",
}
REPAIRS = {
    "lost": "Create a replacement for",
    "demoted": "Grant the later privileges to",
    "changed": "Set the newer password for",
    "returning": "Remove or disable again",
    "promoted": "Revoke the earlier privileges of",
}
"""In an order that never leaves the server without an administrator."""
LOGIN_SETTINGS = {"influxdb": "[http] auth-enabled", "couchdb": "[admins] and [chttpd] require_valid_user"}


def _product(node: Restore) -> str:
    return str(node.found["manifest"]["product"])


def of_inventory(node: Restore) -> dict[str, str]:
    """Return the option credentials of node_restore."""
    try:
        given = {option: node.variables.get(name) for option, name in VARIABLES[_product(node)].items()}
    except AnsibleError:  # they refer to a vault that is not at hand, and a restore needs none
        return {}
    return {option: str(value) for option, value in given.items() if value not in (None, "")}


def _variables(node: Restore) -> str:
    return names(list(VARIABLES[_product(node)].values()))


def _backup_time(node: Restore) -> str:
    return timestamp(node.found["manifest"]["began"])


def require_admin(node: Restore, prediction: Facts) -> None:
    """Refuse fleet_restore_keep without a login for the restored CouchDB. Its peers would act before anyone could."""
    lacks_login = prediction["checks_logins"] and "username" not in of_inventory(node)
    if lacks_login or prediction["will_be_rejected"]:
        raise FleetError(
            f"fleet_restore_keep={node.keep} needs an administrator of the restored server, and the backup's"
            f" configuration does not accept the inventory's {_variables(node)}",
            remedy=f"set them to what was valid at {_backup_time(node)}, and let a running server accept that too."
            " If that is lost, restore without fleet_restore_keep. The result says how to set a password, and how to go on",
            reason="credentials",
        )


def warnings(node: Restore, prediction: Facts) -> Iterator[tuple[str, str, str]]:
    """Yield the kind, the message and the remedy of each blocker."""
    logins = prediction["logins"]
    if logins["opens"]:
        yield (
            "authentication",
            "The server requires a login now, but did not at the backup. It will serve anonymous clients again",
            f"keep them out with a firewall until you have set {LOGIN_SETTINGS[_product(node)]} again",
        )

    sentences = [f"{text}: {names(logins[kind], MOST_NAMES)}" for kind, text in DIFFERENCES.items() if logins[kind]]
    if logins["closes"]:
        sentences.append("The server will require a login again")
    if logins["is_other_product"]:
        sentences.append("The users and tokens of InfluxDB 2 are no longer valid")
    if "comparison_problem" in prediction:
        sentences.append(f"They could not be compared with the current ones: {prediction['comparison_problem']}")
    if prediction["will_be_rejected"]:
        sentences.append(f"The inventory's {_variables(node)} will not be accepted")
    elif logins["has_own_changed"] and _product(node) == "influxdb":
        sentences.append("The inventory's influxdb_admin_password must be that earlier one")
    if sentences:
        message = ". ".join(["The credentials of the backup's time will apply", *sentences])
        remedy = "expect clients with newer credentials to be rejected. The result lists the changes to repeat"
        yield "credentials", message, remedy


def next_steps(node: Restore, review: Facts) -> Iterator[str]:
    """Yield what the operator must do to reach the server, and to give it the same clients as before."""
    logins = review["logins"]
    if logins["opens"]:
        settings = LOGIN_SETTINGS[_product(node)]
        yield (
            f"The server now serves anonymous clients. Make sure that it has an administrator, set {settings} as before"
            " the restore, and restart it."
        )
    if review["login"] == REJECTED:
        yield (
            f"The server does not accept the inventory's {_variables(node)} as an administrator's."
            f" Use what was valid at {_backup_time(node)}. {_recovery(node, review['recovery'])}"
        )
    elif review["login"] == LOCKED:
        yield (
            "CouchDB has locked out the inventory's admin after failed logins. Stop the clients that use a newer password,"
            f" restart the server, and use the password that was valid at {_backup_time(node)}."
        )
    elif "login_problem" in review:
        yield f"The inventory's {_variables(node)} could not be tried. {review['login_problem']}."

    if repairs := [f"{text}: {names(logins[kind], MOST_NAMES)}." for kind, text in REPAIRS.items() if logins[kind]]:
        yield " ".join(["The credentials are those of the backup's time.", *repairs])


def _recovery(node: Restore, recovery: Facts) -> str:
    """Describe how to regain access without the earlier credentials."""
    if _product(node) == "influxdb2":
        return _token_recovery(node, recovery)
    if _product(node) == "influxdb":
        settings = f'auth-enabled = false and bind-address = "127.0.0.1:8086" under [http] in {recovery["file"]}'
        if recovery["needs_variables"]:
            settings = "the variables INFLUXDB_HTTP_AUTH_ENABLED=false and INFLUXDB_HTTP_BIND_ADDRESS=127.0.0.1:8086"
        restart = "recreate the container" if node.server.get("container") else "restart the server"
        return (
            f"If that is lost, set {settings}, and {restart}. Use SET PASSWORD or CREATE USER in influx, undo both"
            f" settings, and {restart} again."
        )
    if not recovery["file"]:
        return "The container's COUCHDB_USER and COUCHDB_PASSWORD have it."
    return f"If that is lost, write NAME = PASSWORD under [admins] in {recovery['file']}, and restart the server."


def _token_recovery(node: Restore, recovery: Facts) -> str:
    bolt = node.found["manifest"]["data"]["bolt"]
    selection = (node.server.get("container") or {}).get("selection")
    is_lost_at_stop = selection and not selection["unit"] and recovery["is_removed_at_stop"]
    if is_lost_at_stop or "user" not in recovery:
        return f"If that is lost, stop the server, and run influxd recovery auth create-operator on {bolt}."

    program = [node.server.get("binary") or "influxd"]
    if selection:
        options = ["--rm", "--network=none", "--security-opt=label=disable", "--user=0", "--entrypoint=influxd"]
        program = [selection["engine"], "run", *options, f"--volume={bolt}:/influxd.bolt", recovery["image"]]
        bolt = "/influxd.bolt"
    create = [*program, "recovery", "auth", "create-operator", f"--bolt-path={bolt}"]
    create += [f"--org={recovery['organization']}", f"--username={recovery['user']}"]
    commands = [_service_command(node, recovery, "stop"), create, _service_command(node, recovery, "start")]
    text = "If that is lost, run these as root on the node. They restart the server, and print a new Recovery Token:"
    return "\n".join([text, *map(shlex.join, commands)])


def _service_command(node: Restore, recovery: Facts, verb: str) -> list[str]:
    if container := node.server.get("container"):
        selection = container["selection"]
        if selection["unit"]:
            return ["systemctl", verb, selection["unit"]]
        return [selection["engine"], verb, selection["name"]]
    if recovery["has_systemd"]:
        return ["systemctl", verb, node.server["service"]]
    return ["service", node.server["service"], verb]
