# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds which settings of a Compose service depend on which variable, so that a message can name the variable.

Each variable gets a test value, and Compose shows what changes. A variable for which no test value works is not named.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._runtime import description
from .comparison import IMAGE
from .compose_project import Project  # noqa: F401

PREFIXES_BY_KEY = {
    "command": (description.COMMAND,),
    "container_name": (description.NAME,),
    "entrypoint": (description.ENTRY_POINT,),
    "healthcheck": (description.HEALTH_CHECK,),
    "hostname": (description.HOST_NAME,),
    "image": (IMAGE,),
    "labels": (description.LABEL,),
    "network_mode": (description.NETWORK,),
    "networks": (description.NETWORK, description.ALIASES),
    "ports": (description.PORT,),
    "user": (description.USER,),
    "volumes": (description.MOUNT,),
}
"""How the names of the settings begin that a key of a service decides."""
TEST_VALUES = ("1", "/1", "127.0.0.2", "true", "always")
"""Compose accepts one of these for most variables."""


def behind_image(project):
    # type: (Project) -> list[str]
    """Return the variables on which the service's image depends."""
    variables = sorted(project.variables_of_images())
    return [variable for variable in variables if IMAGE in _dependent_prefixes(project, variable)]


def behind_settings(project, settings):
    # type: (Project, list[str]) -> dict[str, list[str]]
    """Return the variables on which each of some settings depends, by the setting's name."""
    prefixes = {variable: _dependent_prefixes(project, variable) for variable in project.used_variables()}
    service = project.model()["services"][project.service]
    for variable, value in (service.get("environment") or {}).items():
        if value in (None, "null"):  # the file only passes it on
            prefixes.setdefault(variable, []).append(description.VARIABLE + variable)
    behind = {}
    for setting in settings:
        behind[setting] = [variable for variable in sorted(prefixes) if _matches(setting, prefixes[variable])]
    return behind


def _dependent_prefixes(project, variable):
    # type: (Project, str) -> list[str]
    """Return how the names of the settings begin that change with a variable."""
    model = project.model()
    other = _model_with_test_value(project, model, variable)
    if other is None:
        return []
    service = model["services"][project.service]
    other_service = other["services"][project.service]
    prefixes = []  # type: list[str]
    for key in _differing_keys(service, other_service):
        prefixes += _prefixes_of_key(key, service.get(key), other_service.get(key))
    for key in ("networks", "volumes"):  # the project's own sections give them their names
        if model.get(key) != other.get(key):
            prefixes += PREFIXES_BY_KEY[key]
    return prefixes


def _model_with_test_value(project, model, variable):
    # type: (Project, dict[str, t.Any], str) -> t.Optional[dict[str, t.Any]]
    """Return the model with the first test value that Compose accepts and that changes it; None if there is none."""
    for value in TEST_VALUES:
        other = project.model_with_variable(variable, value)
        if project.service in other["services"] and other != model:
            return other
    return None


def _prefixes_of_key(key, value, other_value):
    # type: (str, t.Any, t.Any) -> list[str]
    """Return how the names of the settings begin in which two values of a service's key differ."""
    if key == "environment":
        return [description.VARIABLE + name for name in _differing_keys(value or {}, other_value or {})]
    if key in ("ports", "volumes") and isinstance(value, list):  # docker-compose 1 gives text
        prefix = description.PORT if key == "ports" else description.MOUNT
        changed = [entry for entry in value if entry not in (other_value or ())]
        return [prefix + str(entry["target"]).rstrip("/") for entry in changed]
    return list(PREFIXES_BY_KEY.get(key, (description.FIELD,)))


def _differing_keys(mapping, other):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> list[str]
    return [key for key in set(mapping).union(other) if mapping.get(key) != other.get(key)]


def _matches(setting, prefixes):
    # type: (str, list[str]) -> bool
    """Return whether a setting's name has one of some prefixes. That of a variable must be equal to one."""
    if setting.startswith(description.VARIABLE):
        return setting in prefixes
    return setting.startswith(tuple(prefixes))
