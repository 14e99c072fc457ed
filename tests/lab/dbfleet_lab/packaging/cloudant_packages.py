# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cloudant Local's installers: self-extracting archives with CAST and the node packages."""

from __future__ import annotations

import gzip
import io
import tarfile
import tempfile
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from string import Template

from dbfleet_lab.cache import LAB_DIR, Cache, digest
from dbfleet_lab.packaging import deb, rpm
from dbfleet_lab.packaging.deb import Deb, copy, write

CLOUDANT = LAB_DIR / "simulators/cloudant"
SIMULATOR = LAB_DIR / "simulators/couchdb/couchdb_sim"
HOME = "opt/cloudant"
ERTS = "5.10"
# Marks the end of the installer script, which exits before this line.
MARK = b"ARCHIVE FOLLOWS\n"


@dataclass(frozen=True)
class Release:
    """The version strings that a server reports."""

    version: str
    build: str
    vendor: str
    api: str

    @property
    def package_version(self) -> str:
        return f"{self.version}-{self.build}"


RELEASES = {
    release.version: release
    for release in (
        Release("1.0.0.5", "512", "Cloudant, an IBM Company", "1.0.0.5-local"),
        Release("1.1.0", "984", "IBM Cloudant", "2.0.0"),
    )
}


def sources() -> str:
    """Return a digest of the installers' sources."""
    recipes = [path for path in CLOUDANT.rglob("*") if path.is_file() and path.suffix != ".pyc"]
    return digest([*recipes, *SIMULATOR.glob("*.py"), Path(__file__), Path(deb.__file__), Path(rpm.__file__)])


def file_name(version: str, system: str = "debian12") -> str:
    return f"cloudant-{RELEASES[version].package_version}-{system}-x86_64.bin"


def fill(_cache: Cache, packages: Path, system: str = "debian12") -> None:
    """Build the installers of all versions for debian12 or el8."""
    for release in RELEASES.values():
        with tempfile.TemporaryDirectory(dir=packages) as scratch:
            _fill_archive(release, Path(scratch), system)
            installer = packages / file_name(release.version, system)
            installer.write_bytes((CLOUDANT / "installer/self-extract").read_bytes() + MARK + _archive(Path(scratch)))
            installer.chmod(0o755)


def _fill_archive(release: Release, folder: Path, system: str) -> None:
    for program in ("install", "uninstall.bin"):
        copy(CLOUDANT / "installer" / program, folder / program, 0o755)
    write(folder / "version.txt", f"{release.version}\n")
    (folder / "repo").mkdir()
    for package in _debs(release):
        if system == "el8":
            scripts = {"post": Path("postinst"), "postun": Path("postrm")} if package.name == "cloudant-dbnode" else {}
            rpm.Rpm(package.file.with_suffix(".rpm"), package, scripts).pack(folder / "repo")
        else:
            package.pack(folder / "repo")


def _debs(release: Release) -> list[Deb]:
    contents: dict[str, Callable[[Path], None]] = {
        "cast": _fill_cast,
        "dbnode": partial(_fill_dbnode, release),
        "lbnode": _fill_lbnode,
    }
    depends = {
        "cast": "python3, python3-yaml",
        "dbnode": "cloudant-cast, runit",
        "lbnode": "cloudant-cast, haproxy",
    }
    version = release.package_version
    return [
        Deb(
            Path(f"cloudant-{name}_{version}_amd64.deb"),
            f"cloudant-{name}",
            version,
            f"The dbfleet lab's simulated cloudant-{name} of Cloudant Local {release.version}",
            fill,
            depends=depends[name],
        )
        for name, fill in contents.items()
    ]


def _fill_cast(tree: Path) -> None:
    """Add CAST and the simulator, whose protocol CAST uses."""
    for module in sorted((CLOUDANT / "cast").glob("*.py")):
        copy(module, tree / HOME / "cast" / module.name)
    for sample in ("dbnode.yaml", "lbnode.yaml"):
        copy(CLOUDANT / "samples" / sample, tree / HOME / "cast/samples" / sample)
    for module in SIMULATOR.glob("*.py"):
        copy(module, tree / HOME / "lib" / module.relative_to(SIMULATOR.parent))
    copy(CLOUDANT / "installer/cast.sh", tree / HOME / "bin/cast", 0o755)
    (tree / "DEBIAN").mkdir()
    (tree / "usr/bin").mkdir(parents=True)
    (tree / "usr/bin/cast").symlink_to(f"/{HOME}/bin/cast")


def _fill_dbnode(release: Release, tree: Path) -> None:
    recipes = CLOUDANT / "dbnode"
    copy(recipes / "weatherreport", tree / HOME / "bin/weatherreport", 0o755)
    copy(recipes / "run", tree / "etc/sv/cloudant/run", 0o755)
    copy(recipes / "log-run", tree / "etc/sv/cloudant/log/run", 0o755)
    defaults = Template((recipes / "default.ini").read_text(encoding="utf-8"))
    write(tree / HOME / "etc/default.ini", defaults.substitute(vendor=release.vendor, version=release.version))
    write(tree / HOME / "releases/start_erl.data", f"{ERTS} {release.api}\n")
    for script in ("postinst", "postrm"):
        copy(recipes / script, tree / "DEBIAN" / script, 0o755)


def _fill_lbnode(tree: Path) -> None:
    (tree / "DEBIAN").mkdir(parents=True)
    template = "haproxy-cloudant.cfg"
    copy(CLOUDANT / "lbnode" / template, tree / "etc/haproxy" / template)


def _archive(folder: Path) -> bytes:
    """Return a reproducible archive of a directory."""
    packed = io.BytesIO()
    with gzip.GzipFile("", "wb", fileobj=packed, mtime=0) as compressed, tarfile.open("", "w", compressed) as tar:
        for path in sorted(folder.rglob("*")):
            tar.add(path, str(path.relative_to(folder)), recursive=False, filter=_anonymous)
    return packed.getvalue()


def _anonymous(member: tarfile.TarInfo) -> tarfile.TarInfo:
    member.uid = member.gid = member.mtime = 0
    member.uname = member.gname = ""
    return member
