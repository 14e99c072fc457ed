# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts variables that "-e name=value" passes as strings.

Extra variables outrank set_fact, so they are converted where they are used.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from typing import Any
from urllib.parse import unquote, urlsplit

import yaml
from ansible.module_utils.common.validation import check_type_dict

from ...module_utils._errors import FleetError
from ...module_utils._release import without_rebuild
from .._platforms import ARCHITECTURES, FORMATS, dpkg_arch, is_platform
from .._records.packages import NodePackages
from .._records.run import HostSettings

FROM_PACKAGE = "from-package"
"""The requested target of a host that leaves fleet_target_version undefined."""

_PACKAGE_OPTIONS = re.compile(r"\{|(file|url|image|repository|sha256|checksum|signature|signing_key)=")
_TAG_PREFIX = re.compile(r"\A[vV](?=[0-9])")
_SEVERAL_PACKAGES = "{amd64: PACKAGE, arm64: PACKAGE}, {deb: PACKAGE, rpm: PACKAGE}, or one of these inside the other"


def as_list(value: Any) -> list[Any]:
    """Return a list, given one, its JSON or YAML text, or comma-separated items."""
    if value is None:
        return []
    if not isinstance(value, Iterable):
        return [str(value)]
    if not isinstance(value, str):
        return list(value)
    text = value.strip()
    if text.startswith("[") and text.endswith("]"):
        return list(_parse(text, "list"))
    return [part.strip() for part in text.split(",") if part.strip()]


def as_dict(value: Any) -> dict[str, Any]:
    """Return a dictionary, given one, its JSON or YAML text, or key=value pairs."""
    if not value:
        return {}
    if isinstance(value, Mapping):
        return dict(value)
    try:
        return dict(check_type_dict(value))
    except (TypeError, ValueError):
        parsed = _parse(str(value), "dictionary")
    if not isinstance(parsed, dict):
        raise _malformed("dictionary")
    return parsed


def _parse(text: str, kind: str) -> Any:
    """Parse JSON or YAML. kind names the expected type in the error."""
    plain_text = "".join(text)  # a str, not one of Ansible's subclasses
    try:
        # This loader keeps scalars as text: a database may be named 2024 or "no".
        return yaml.load(plain_text, yaml.BaseLoader)
    except yaml.YAMLError:
        raise _malformed(kind) from None


def _malformed(kind: str) -> FleetError:
    """Return the error for a value that cannot be converted. It does not quote the value, which may hold a password."""
    return FleetError(
        f"A variable is not a valid {kind}", remedy="Pass it as JSON (-e '{\"name\": ...}') or in a file (-e @vars.yml)"
    )


def package_source(value: Any, checksum: str = "") -> dict[str, Any]:
    """Return the dictionary form of fleet_package, given that form, a path or a URL.

    That is either the options of one package, or a dictionary of these forms by package format or by architecture.
    """
    source = _as_options(value)
    if not source:
        return source
    if any(is_platform(key) for key in source):
        return _by_platform(source, checksum)
    if checksum:
        return {**source, "checksum": checksum}
    return source


def _by_platform(source: Mapping[str, Any], checksum: str) -> dict[str, Any]:
    keys = ", ".join(str(key) for key in source)
    if not set(source).issubset(FORMATS) and not set(source).issubset(ARCHITECTURES):
        raise FleetError(f"A package setting has the keys {keys}", _SEVERAL_PACKAGES)
    if len({dpkg_arch(key) for key in source}) < len(source):
        raise FleetError(f"A package setting names an architecture twice: {keys}", _SEVERAL_PACKAGES)
    is_digest = checksum and "://" not in checksum
    if is_digest and len(source) > 1:
        raise FleetError(
            "One checksum was given for several packages",
            remedy=f"Set checksum under each of {keys}, or give a file that lists them all, as ALGORITHM:URL",
        )
    return {key: package_source(entry, checksum) for key, entry in source.items()}


def _as_options(value: Any) -> dict[str, Any]:
    """Return a package's options, given a dictionary, its text, a URL or a path."""
    if value and isinstance(value, list):
        raise FleetError("A package setting is a list", _SEVERAL_PACKAGES)
    if not isinstance(value, str) or not value.strip():
        return as_dict(value)
    text = value.strip()
    if _PACKAGE_OPTIONS.match(text):
        return as_dict(text)
    if text.startswith("file://"):
        return {"file": unquote(urlsplit(text).path)}
    if "://" in text:
        return {"url": text}
    return {"file": text}


def target_version(facts: Mapping[str, Any]) -> str:
    """Return a host's target: the requested version, or that of its package."""
    settings: HostSettings = facts["fleet_request"]
    target = settings["target_version"]
    if target == FROM_PACKAGE:
        packages: NodePackages = facts["fleet_packages"]
        return str(packages["new"].get("version", ""))
    return version_text(target)


def version_text(value: object) -> str:
    """Return a version that the user has given, as packages and servers write it: 1.12.4 for the tag v1.12.4."""
    text = "" if value is None else str(value).strip()
    return without_rebuild(_TAG_PREFIX.sub("", text))


def require_quoted_version(name: str, value: object) -> None:
    """Raise FleetError if YAML has read the version in a variable or an option as a number."""
    if isinstance(value, int | float) and not isinstance(value, bool):
        raise FleetError(
            f"{name} is the number {value}, not a version. YAML reads an unquoted 1.10 as 1.1",
            remedy='quote it, and give the whole version, such as "1.10.8"',
        )
