# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and validates the settings that apply to a whole run."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from datetime import datetime

from ...module_utils._errors import FleetError, name_list
from .._records import Facts, HostVars
from .._records.run import HostSettings, RunSettings

_SECONDS_PER_UNIT = {"": 1, "s": 1, "m": 60, "h": 3600}
_DURATION = re.compile(r"(?P<number>\d{1,9}) ?(?P<unit>[smh]?)")


def settings(hosts: Sequence[str], hostvars: HostVars) -> RunSettings:
    """Return the run's settings. Raises FleetError if there is no host, or if the hosts disagree."""
    if not hosts:
        raise FleetError(
            "The run has no nodes: fleet_hosts matches no host of the inventory",
            remedy="check the inventory (-i), fleet_hosts, fleet_slice and --limit",
        )
    settings_by_host = {host: requested(host, hostvars)["run"] for host in hosts}
    common = settings_by_host[hosts[0]]
    for name in common:
        _require_agreement(name, settings_by_host)
    return common.copy()


def requested(host: str, hostvars: HostVars) -> HostSettings:
    """Return the settings that the first play collected for a host."""
    if error := hostvars[host].get("fleet_settings_error"):
        raise FleetError(f"The settings of {host} are not valid: {error}")
    collected: HostSettings | None = hostvars[host].get("fleet_request")
    if not collected:
        raise _not_collected(host)
    return collected


def require_current(host: str, hostvars: HostVars, previous_run: str) -> None:
    """Raise FleetError if a host's settings, and so its results, are those of an earlier run in the same playbook."""
    if requested(host, hostvars).get("previous_run", "") != previous_run:
        raise _not_collected(host)


def _not_collected(host: str) -> FleetError:
    return FleetError(
        f"The settings of {host} were not collected",
        remedy="fix any error shown above for this host, and run the whole playbook, without --start-at-task."
        " A condition on its import must be the same for all hosts; select hosts with fleet_hosts",
    )


def _require_agreement(name: str, settings_by_host: Mapping[str, Facts]) -> None:
    """Raise FleetError unless all hosts have the same value for a setting."""
    hosts_by_value: dict[str, list[str]] = {}
    for host, its_settings in settings_by_host.items():
        value = "unset" if its_settings[name] is None else repr(its_settings[name])
        hosts_by_value.setdefault(value, []).append(host)
    if len(hosts_by_value) > 1:
        values = "; ".join(f"{value} for {name_list(hosts, 3)}" for value, hosts in hosts_by_value.items())
        raise FleetError(
            f"fleet_{name} is {values}",
            "one value for all hosts of a run",
            f"set fleet_{name} where all of them see it, for example in group_vars/all or with -e",
        )


def _seconds(duration: re.Match[str]) -> int:
    return int(duration["number"]) * _SECONDS_PER_UNIT[duration["unit"]]


def soak_seconds(value: object) -> int:
    """Return fleet_soak_time in seconds."""
    duration = _DURATION.fullmatch(str(value or 0).strip())
    if not duration:
        raise FleetError(f"fleet_soak_time is {str(value)!r}", "seconds, or a duration such as 90s, 10m or 2h")
    return _seconds(duration)


def deadline_time(value: object, now: float) -> int:
    """Return fleet_deadline in seconds since 1970, or 0 for none. It is a time, or a duration from now."""
    text = str(value or "").strip()
    if not text:
        return 0
    duration = _DURATION.fullmatch(text)
    if duration and duration["unit"]:  # a bare number is no duration: YAML reads 23:30 as 1410
        return int(now) + _seconds(duration)
    try:
        moment = datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()
    except (ValueError, OverflowError) as error:
        expected = "a date and time such as 2030-01-31T04:00:00Z, or a duration such as 90m"
        raise FleetError(f"fleet_deadline is {text!r}", expected) from error
    if moment <= now:
        raise FleetError(f"fleet_deadline ({text}) has passed", remedy="set a later deadline, or remove it")
    return int(moment)
