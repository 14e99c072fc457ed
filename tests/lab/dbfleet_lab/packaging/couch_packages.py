# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wrap real CouchDB builds as deb and rpm packages with Apache's layout, plus deliberately faulty variants."""

from __future__ import annotations

import shutil
from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path

from dbfleet_lab import couch_binaries
from dbfleet_lab.cache import Cache, digest
from dbfleet_lab.couch_binaries import NEW, OLD
from dbfleet_lab.loopback.couchdb import LOW_CPU
from dbfleet_lab.packaging import deb, rpm
from dbfleet_lab.packaging.deb import RECIPES, Deb, copy, write
from dbfleet_lab.packaging.rpm import Rpm

COUCHDB = RECIPES / "couchdb"
RPM_SCRIPTS = {name: COUCHDB / "rpm" / name for name in ("pre", "post", "preun", "postun")}
HOME = "opt/couchdb"
# Apache's packages get ICU and SpiderMonkey from the distribution. The lab mounts the matching builds here.
LIBRARIES = "/usr/local/lib/couchdb"
RELEASES = (OLD, NEW)
DEPENDS = "adduser, init-system-helpers, procps"


@dataclass(frozen=True)
class Variant:
    """One package: its version, the version of the server in it, and extra scripts by their path in the package."""

    version: str
    server: str
    directory: str = "."
    scripts: Mapping[str, str] = field(default_factory=dict)


VARIANTS = (
    *(Variant(version, version) for version in RELEASES),
    Variant(NEW, NEW, "bad", {f"{HOME}/bin/couchdb": "couchdb-bad"}),
    Variant(NEW, OLD, "same"),
    *(Variant(NEW, NEW, fault, {"DEBIAN/preinst": f"preinst-{fault}"}) for fault in ("noconf", "cookie", "name")),
)
SCRIPTS = {f"DEBIAN/{name}": name for name in ("postinst", "prerm", "postrm")}
FILES = {
    f"{HOME}/etc/default.d/10-filelog.ini": "10-filelog.ini",
    "lib/systemd/system/couchdb.service": "couchdb.service",
}
CONFFILES = (f"{HOME}/etc/local.ini", f"{HOME}/etc/vm.args")
LINKS = {f"{HOME}/data": "/var/lib/couchdb", f"{HOME}/var/log": "/var/log/couchdb"}


def sources() -> str:
    """Return a digest of everything that the packages are built from."""
    return digest([COUCHDB, *map(Path, (__file__, couch_binaries.__file__, deb.__file__, rpm.__file__))], LOW_CPU)


def volumes(cache: Cache) -> list[str]:
    """Return the container volumes with the shared libraries that the packages need."""
    return [f"{couch_binaries.fetch(cache, version)}/lib:{LIBRARIES}/{version}:ro" for version in RELEASES]


def file_name(version: str) -> str:
    return f"couchdb_{version}_amd64.deb"


def rpm_name(version: str) -> str:
    return f"couchdb-{version}-1.el8.x86_64.rpm"


def fill(cache: Cache, packages: Path) -> None:
    """Build every variant as a deb package."""
    for variant in VARIANTS:
        file = Path(variant.directory, file_name(variant.version))
        text, contents = f"Apache CouchDB for the dbfleet lab ({file})", partial(_fill, cache, variant)
        Deb(file, "couchdb", f"{variant.version}~bookworm", text, contents, depends=DEPENDS).pack(packages)


def fill_rpms(cache: Cache, packages: Path) -> None:
    """Build both versions as rpm packages."""
    for version in RELEASES:
        contents = partial(_fill_rpm, cache, Variant(version, version))
        package = Deb(Path(), "couchdb", f"{version}-1.el8", "Apache CouchDB for the dbfleet lab", contents)
        Rpm(Path(rpm_name(version)), package, RPM_SCRIPTS).pack(packages)


def _fill_rpm(cache: Cache, variant: Variant, tree: Path) -> None:
    _fill(cache, variant, tree)
    (tree / "usr").mkdir()
    (tree / "lib").rename(tree / "usr/lib")


def _fill(cache: Cache, variant: Variant, tree: Path) -> None:
    shutil.copytree(couch_binaries.fetch(cache, variant.server) / "couchdb", tree / HOME)
    launcher = tree / HOME / "bin/couchdb"
    environment = f'export LD_LIBRARY_PATH={LIBRARIES}/{variant.server} ERL_FLAGS="{LOW_CPU} $ERL_FLAGS"'
    write(launcher, launcher.read_text(encoding="utf-8").replace("\nexec ", f"\n{environment}\nexec "), 0o755)
    for target, recipe in {**SCRIPTS, **variant.scripts}.items():
        copy(COUCHDB / recipe, tree / target, 0o755)
    for target, recipe in FILES.items():
        copy(COUCHDB / recipe, tree / target)
    write(tree / "DEBIAN/conffiles", "".join(f"/{file}\n" for file in CONFFILES))
    for link, directory in LINKS.items():
        (tree / directory.lstrip("/")).mkdir(parents=True)
        (tree / link).parent.mkdir(parents=True, exist_ok=True)
        (tree / link).symlink_to(directory)
