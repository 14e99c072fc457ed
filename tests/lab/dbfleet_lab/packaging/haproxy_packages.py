# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""HAProxy packages: Debian's, a copy stamped with a later version, two faulty variants, and rpms of both versions."""

from __future__ import annotations

import tarfile
from collections.abc import Mapping
from dataclasses import dataclass
from email.message import Message
from email.parser import Parser
from functools import cached_property, partial
from pathlib import Path

from dbfleet_lab.cache import Cache, digest
from dbfleet_lab.containers.images import IMAGES
from dbfleet_lab.packaging import deb, rpm
from dbfleet_lab.packaging.deb import RECIPES, Deb, copy, write
from dbfleet_lab.packaging.rpm import Rpm
from dbfleet_lab.shell import LabError

HAPROXY = RECIPES / "haproxy"
PROGRAM = "usr/sbin/haproxy"
CONFIG = "etc/haproxy/haproxy.cfg"
# Where a faulty package's wrapper keeps the real binary.
BEHIND = "usr/lib/haproxy/haproxy"
INSTALLED, NEXT = "2.6.12", "2.6.13"
COMMIT = "f8e3218"
"""Red Hat's binary prints this after its version instead of a package revision."""
INFO = "var/lib/dpkg/info/haproxy."
SCRIPTS = ("conffiles", "postinst", "postrm", "preinst", "prerm")
TRAPS = ("bad", "strict")
RPM_SCRIPTS = {name: HAPROXY / "rpm" / name for name in ("pre", "post", "preun", "postun")}


def sources() -> str:
    """Return a digest of the packages' sources."""
    return digest([HAPROXY, Path(__file__), Path(deb.__file__), Path(rpm.__file__)], IMAGES["cluster"].digest)


def file_name(version: str) -> str:
    """The name of a package's file, without Debian's revision."""
    return f"haproxy_{version}_amd64.deb"


def fill(cache: Cache, packages: Path) -> None:
    """Build all deb packages from the image's files, so that they match the nodes."""
    with tarfile.open(IMAGES["cluster"].tree(cache)) as archive:
        debian = Debian(archive)
        for version, folder in ((INSTALLED, "."), (NEXT, "."), *((NEXT, trap) for trap in TRAPS)):
            contents = partial(_fill, debian, version, folder)
            text = f"Debian's HAProxy {INSTALLED} stamped {version} for the dbfleet lab"
            named = debian.version.replace(INSTALLED, version)
            Deb(Path(folder, file_name(version)), "haproxy", named, text, contents, depends=debian.depends).pack(
                packages
            )


def rpm_name(version: str) -> str:
    """The name of an rpm package's file."""
    return f"haproxy-{version}-1.el8.x86_64.rpm"


def fill_rpms(cache: Cache, packages: Path) -> None:
    """Build the rpm packages."""
    with tarfile.open(IMAGES["cluster"].tree(cache)) as archive:
        debian = Debian(archive)
        for version in (INSTALLED, NEXT):
            text = f"Debian's HAProxy {INSTALLED} stamped {version} for the dbfleet lab"
            content = Deb(Path(), "haproxy", f"{version}-1.el8", text, partial(_fill_rpm, debian, version))
            Rpm(Path(rpm_name(version)), content, RPM_SCRIPTS).pack(packages)


@dataclass(frozen=True)
class Debian:
    """The package as it is installed in an image."""

    archive: tarfile.TarFile

    @cached_property
    def members(self) -> Mapping[str, tarfile.TarInfo]:
        return {member.name.removeprefix("./"): member for member in self.archive.getmembers()}

    @cached_property
    def control(self) -> Message:
        paragraphs = self.read("var/lib/dpkg/status").decode("utf-8").split("\n\n")
        return Parser().parsestr(next(text for text in paragraphs if text.startswith("Package: haproxy\n")))

    @property
    def version(self) -> str:
        if not self.control["Version"].startswith(f"{INSTALLED}-"):
            raise LabError(
                f"the image has HAProxy {self.control['Version']}, not {INSTALLED}; adapt haproxy_packages.py"
            )
        return self.control["Version"]

    @property
    def depends(self) -> str:
        return self.control["Depends"]

    def read(self, path: str) -> bytes:
        stream = self.archive.extractfile(self.members[path])
        assert stream is not None, path
        return stream.read()

    def files(self) -> dict[str, tarfile.TarInfo]:
        """Its files by their packaged paths; the image has /lib inside /usr, and no documentation."""
        found = {}
        for line in self.read(f"{INFO}list").decode("utf-8").splitlines():
            path = line.lstrip("/")
            member = self.members.get(path) or self.members.get(f"usr/{path}")
            if member is not None and member.isreg():
                found[path] = member
        return found


def _fill(debian: Debian, version: str, folder: str, tree: Path) -> None:
    for path, member in debian.files().items():
        _put(tree / path, debian.read(member.name.removeprefix("./")), member.mode)
    for script in SCRIPTS:
        _put(tree / "DEBIAN" / script, debian.read(INFO + script), 0o644 if script == "conffiles" else 0o755)
    _stamp(tree / PROGRAM, debian.version, debian.version.replace(INSTALLED, version))
    if folder in TRAPS:
        copy(tree / PROGRAM, tree / BEHIND, 0o755)
        copy(HAPROXY / f"haproxy-{folder}", tree / PROGRAM, 0o755)


def _fill_rpm(debian: Debian, version: str, tree: Path) -> None:
    """Debian's program and sample configuration, and a unit like Red Hat's."""
    for path in (PROGRAM, CONFIG):
        _put(tree / path, debian.read(path), debian.members[path].mode)
    _stamp(tree / PROGRAM, debian.version, f"{version}-{COMMIT}".ljust(len(debian.version), "\0"))
    copy(HAPROXY / "rpm/haproxy.service", tree / "usr/lib/systemd/system/haproxy.service")
    for folder in ("etc/haproxy/conf.d", "var/lib/haproxy"):
        (tree / folder).mkdir(parents=True)
    write(tree / "DEBIAN/conffiles", f"/{CONFIG}\n")


def _stamp(program: Path, old: str, new: str) -> None:
    """Patch the binary's version string with another of the same length."""
    content = program.read_bytes()
    if old.encode() not in content:
        raise LabError(f"{program.name} does not contain the version {old}; adapt haproxy_packages.py")
    program.write_bytes(content.replace(old.encode(), new.encode()))


def _put(target: Path, content: bytes, mode: int) -> None:
    write(target, "", mode)
    target.write_bytes(content)
