# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads the package that a setting names, so that a damaged or wrong one is refused before any node changes.

A file or a download is read as a package only after it has matched its checksum and its signature, as far as these are
given. A download with neither needs TLS. Of a repository or an image, only the name can be checked on the controller.
"""

from __future__ import annotations

import os
import re
from dataclasses import asdict
from functools import partial
from typing import Any, cast
from urllib.parse import urlsplit

from ...module_utils import _limits
from ...module_utils._container import reference
from ...module_utils._errors import FleetError
from .._inputs.files import find_file
from .._inputs.specs import validated
from .._inputs.values import package_source, require_quoted_version, version_text
from .._records import Facts, Result
from .._records.packages import PackageInfo
from .._report.sanitize import to_builtin
from .._sources import signature
from .._sources.checksum import parse_checksum
from .._sources.download import Fetched, file_name, get, obtain
from .._sources.reading import digest_of, read_package
from .._steps.host import Host, plain
from .._versions import same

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
    "cache_dir": {"type": "path", "default": "~/.cache/dbfleet"},
    "expect_version": {"type": "str"},
}
_PACKAGE_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9+._-]*")


def read(
    host: Host, package: Facts, cache_dir: str | None, version: str = "", allows_expired_key: bool = False
) -> PackageInfo:
    """Return a package's metadata, or the fields of the error. A download counts as a change, also in check mode.

    package is one source in fleet_package. version is the required one, or "" for any.
    With allows_expired_key, a key that has expired since it made the signature is returned as key_expired.
    """
    try:
        require_quoted_version("expect_version", version)
        given: Result = {"package": package_source(plain(package)), "expect_version": version}
        if cache_dir is not None:
            given["cache_dir"] = cache_dir
        arguments = to_builtin(validated(ARGUMENTS, given))
        arguments["expect_version"] = version_text(arguments["expect_version"]) or None
        result = _describe(arguments, host.variables.get("playbook_dir", ""), allows_expired_key)
    except FleetError as error:
        result = {"changed": False, "failed": True, **error.fields(), **error.facts}
    if result["changed"]:
        host.mark_changed()
    return cast(PackageInfo, result)


def _describe(arguments: dict[str, Any], playbook_dir: str, allows_expired_key: bool) -> Result:
    spec = arguments["package"]
    if spec["image"] is not None:
        return _image(spec["image"], arguments["expect_version"])
    if spec["repository"]:
        return {"changed": False, "source": "repository", "name": _package_name(spec["repository"])}
    return _package_file(arguments, playbook_dir, allows_expired_key)


def _package_file(arguments: dict[str, Any], playbook_dir: str, allows_expired_key: bool) -> Result:
    """Obtain, verify and read a package that is given as a file or a URL."""
    spec = arguments["package"]
    cache_dir = os.path.abspath(arguments["cache_dir"])
    fetched = _obtain(spec, cache_dir, playbook_dir)
    signer = signature.Signer()
    if spec["signing_key"]:
        signer = _signer(spec, fetched.path, playbook_dir)
    if signer.expired and not allows_expired_key:
        raise FleetError(signer.expired, remedy="Use the vendor's current key file")

    package = read_package(fetched.path, cache_dir)
    _expect_version(package.package_version, arguments["expect_version"], shown=package.version)
    return {
        "changed": fetched.downloaded,
        "source": "url" if spec["url"] else "file",
        "checksum_verified": bool(spec["checksum"] or spec["sha256"]),
        "signed_by": signer.fingerprint,
        "key_expired": signer.expired,
        **asdict(package),
        "files": list(package.files),
    }


def _image(text: str, expected: str | None) -> Result:
    """Return the metadata of an image, from its reference and the expected version."""
    # Only the nodes contact the registry. They check the version when they have pulled the image.
    image = reference.parse(text)
    if not reference.is_valid(text):
        raise FleetError("fleet_package.image is not a valid reference", "for example influxdb:2.9.1")
    if image.is_moving:
        raise FleetError(
            f"{text} is a moving tag, whose version can change at any pull",
            remedy="Name the full version, as in influxdb:2.9.1",
        )
    version = image.version or expected
    if not version:
        raise FleetError(f"{text} does not show its version", remedy="Set fleet_target_version")
    _expect_version(version, expected, shown=version)
    return {
        "changed": False,
        "source": "image",
        "name": "",
        "arch": "",
        "size": 0,
        "conffiles": {},
        "version": version,
        "sha256": image.digest.removeprefix("sha256:"),
        "image": text,
    }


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
    url = spec["url"]
    file = spec["file"] or ""
    verify = _tls_verification(spec, playbook_dir)

    def read_url(address: str) -> bytes:
        return b"".join(get(address, verify, _limits.METADATA))

    name = file_name(url) if url else os.path.basename(file)
    checksum_text = spec["checksum"] or spec["sha256"]
    checksum = parse_checksum(checksum_text, name, read_url) if checksum_text else None
    if url:
        require_tls = not checksum and not spec["signing_key"]
        fetch = partial(get, verify=verify, limit=_limits.PACKAGE, require_tls=require_tls)
        return obtain(url, checksum, cache_dir, fetch)
    path = find_file(file, playbook_dir)
    if checksum:
        checksum.verify(path, digest_of(path, checksum.algorithm))
    return Fetched(path, downloaded=False)


def _tls_verification(spec: dict[str, Any], playbook_dir: str) -> bool | str:
    """Return how to verify a server's certificate: not at all, by the default CAs, or by those in a file."""
    if spec["validate_certs"] and spec["ca_path"]:
        return find_file(spec["ca_path"], playbook_dir)
    return spec["validate_certs"]


def _signer(spec: dict[str, Any], path: str, playbook_dir: str) -> signature.Signer:
    """Verify the package's signature, and return its key."""
    location = _signature_location(spec, path)
    verify = _tls_verification(spec, playbook_dir)
    if "://" in location:
        content = b"".join(get(location, verify=verify, limit=_limits.METADATA))
    else:
        content = _read(location, playbook_dir)
    return signature.verify(path, content, _read(spec["signing_key"], playbook_dir))


def _signature_location(spec: dict[str, Any], path: str) -> str:
    """Return the signature's URL or file: by default, the package's with .asc."""
    if spec["signature"]:
        return spec["signature"]
    if spec["url"]:
        url = urlsplit(spec["url"])
        return url._replace(path=url.path + ".asc").geturl()
    return path + ".asc"


def _read(name: str, playbook_dir: str) -> bytes:
    try:
        return _limits.METADATA.read(find_file(name, playbook_dir))
    except OSError as error:
        raise FleetError(f"{name} cannot be read: {error.strerror}", remedy="Check signature and signing_key") from None


def _expect_version(version: str, expected: str | None, shown: str) -> None:
    """Raise FleetError if another version is expected. shown: the version as the message names it."""
    if expected and not same(version, expected):
        raise FleetError(f"The package's version is {shown}", expected, "Correct fleet_package or fleet_target_version")
