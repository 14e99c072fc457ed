# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements fleet_package, which is documented in plugins/modules/fleet_package.py."""

from __future__ import annotations

import os
import re
from dataclasses import asdict
from functools import partial
from typing import Any
from urllib.parse import urlsplit

from ..module_utils import _limits
from ..module_utils._container import reference
from ..module_utils._errors import FleetError
from ..plugin_utils._ansible.action import ControllerAction
from ..plugin_utils._inputs.files import find_file
from ..plugin_utils._inputs.values import package_source
from ..plugin_utils._records import Result
from ..plugin_utils._report.sanitize import to_builtin
from ..plugin_utils._sources import signature
from ..plugin_utils._sources.checksum import parse_checksum
from ..plugin_utils._sources.download import Fetched, file_name, get, obtain
from ..plugin_utils._sources.model import Package
from ..plugin_utils._sources.reading import digest_of, read_package
from ..plugin_utils._versions import same

ARGUMENTS: dict[str, Any] = {
    "package": {
        "type": "dict",
        "required": True,
        "options": {
            "file": {"type": "path"},
            "url": {"type": "str"},
            "repository": {"type": "str"},
            "image": {"type": "str"},
            "sha256": {"type": "str"},
            "checksum": {"type": "str"},
            "signing_key": {"type": "path"},
            "signature": {"type": "str"},
            "ca_path": {"type": "path"},
            "validate_certs": {"type": "bool", "default": True},
        },
        "mutually_exclusive": [
            ("file", "url", "repository", "image"),
            ("repository", "image", "sha256", "checksum"),
            ("repository", "image", "signing_key"),
        ],
        "required_by": {"signature": "signing_key"},
        "required_one_of": [("file", "url", "repository", "image")],
    },
    "allow_expired_key": {"type": "bool", "default": False},
    "cache_dir": {"type": "path", "default": "~/.cache/dbfleet"},
    "expect_name": {"type": "str"},
    "expect_version": {"type": "str"},
}
_PACKAGE_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9+._-]*")


class ActionModule(ControllerAction):
    """Read a package on the controller, without connecting to a host."""

    def _run(self) -> Result:
        self.task.args["package"] = package_source(self.task.args.get("package"))
        return _describe(to_builtin(self._validate(ARGUMENTS)), self.task_vars.get("playbook_dir", ""))


def _describe(arguments: dict[str, Any], playbook_dir: str) -> dict[str, Any]:
    """Return the task's result."""
    spec = arguments["package"]
    if spec["image"] is not None:
        return _image(spec["image"], arguments["expect_version"])
    if spec["repository"]:
        name = _package_name(spec["repository"])
        _expect("name", name, arguments["expect_name"], name == arguments["expect_name"])
        return {"changed": False, "source": "repository", "name": name}
    source = "url" if spec["url"] else "file"
    found = _obtain(spec, os.path.abspath(arguments["cache_dir"]), playbook_dir)
    signer = _signer(spec, found.path, playbook_dir) if spec["signing_key"] else signature.Signer()
    if signer.expired and not arguments["allow_expired_key"]:
        raise FleetError(signer.expired, remedy="Use the vendor's current key file, or set allow_expired_key")
    package = read_package(found.path, os.path.abspath(arguments["cache_dir"]))
    _check(package, arguments["expect_name"], arguments["expect_version"])
    verified = bool(spec["checksum"] or spec["sha256"])
    return {
        "changed": found.downloaded,
        "source": source,
        "checksum_verified": verified,
        "signed_by": signer.fingerprint,
        "key_expired": signer.expired,
        **_facts(package),
    }


def _image(text: str, expected: str | None) -> dict[str, Any]:
    """Only the nodes contact the registry. They check the version when they have pulled the image."""
    image = reference.parse(text)
    if not reference.is_valid(text):
        raise FleetError("fleet_package.image is not a valid reference", "for example influxdb:2.9.1")
    if image.is_moving:
        raise FleetError(
            f"{text} is a moving tag, whose version can change at any pull",
            remedy="Name the full version, as in influxdb:2.9.1",
        )
    if not (version := image.version or expected):
        raise FleetError(f"{text} does not show its version", remedy="Set fleet_target_version")
    _expect("version", version, expected, same(version, expected or ""))
    known = {"version": version, "sha256": image.digest.removeprefix("sha256:"), "image": text}
    return {"changed": False, "source": "image", "name": "", "arch": "", "size": 0, "conffiles": {}, **known}


def _package_name(name: str) -> str:
    if not _PACKAGE_NAME.fullmatch(name):
        raise FleetError(
            f"{name!r} is not a valid package name",
            "for example influxdb",
            "Correct fleet_package.repository",
        )
    return name


def _obtain(spec: dict[str, Any], cache_dir: str, playbook_dir: str) -> Fetched:
    """Locate or download the package, and verify its checksum if there is one."""
    url, text = spec["url"], spec["checksum"] or spec["sha256"]
    verify = _verification(spec, playbook_dir)

    def read_url(address: str) -> bytes:
        return b"".join(get(address, verify, _limits.METADATA))

    name = file_name(url) if url else os.path.basename(spec["file"] or "")
    checksum = parse_checksum(text, name, read_url) if text else None
    if url:
        fetch = partial(get, verify=verify, limit=_limits.PACKAGE, require_tls=not checksum and not spec["signing_key"])
        return obtain(url, checksum, cache_dir, fetch)
    path = find_file(spec["file"] or "", playbook_dir)
    if checksum:
        checksum.verify(path, digest_of(path, checksum.algorithm))
    return Fetched(path, downloaded=False)


def _verification(spec: dict[str, Any], playbook_dir: str) -> bool | str:
    verify: bool | str = spec["validate_certs"] and (
        find_file(spec["ca_path"], playbook_dir) if spec["ca_path"] else True
    )
    return verify


def _signer(spec: dict[str, Any], path: str, playbook_dir: str) -> signature.Signer:
    """Verify the signature, by default the package's location with .asc, and return its key."""
    url = urlsplit(spec["url"] or "")
    source = spec["signature"] or (url._replace(path=url.path + ".asc").geturl() if spec["url"] else path + ".asc")
    fetch = partial(get, verify=_verification(spec, playbook_dir), limit=_limits.METADATA)
    content = b"".join(fetch(source)) if "://" in source else _read(source, playbook_dir)
    return signature.verify(path, content, _read(spec["signing_key"], playbook_dir))


def _read(name: str, playbook_dir: str) -> bytes:
    try:
        return _limits.METADATA.read(find_file(name, playbook_dir))
    except OSError as error:
        raise FleetError(f"{name} cannot be read: {error.strerror}", remedy="Check signature and signing_key") from None


def _check(package: Package, name: str | None, version: str | None) -> None:
    _expect("name", package.name, name, package.name == name)
    _expect("version", package.version, version, same(package.package_version, version or ""))


def _expect(field: str, found: str, expected: str | None, matches: bool) -> None:
    if expected and not matches:
        raise FleetError(f"The package's {field} is {found}", expected, "Correct fleet_package or fleet_target_version")


def _facts(package: Package) -> dict[str, Any]:
    return {**asdict(package), "files": list(package.files)}
