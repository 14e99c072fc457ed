# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The images of nodes: a minimal Debian with an init system as process 1 and an SSH server."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from shlex import quote

from dbfleet_lab import conda
from dbfleet_lab.cache import LAB_DIR, Cache, digest, staged
from dbfleet_lab.containers.host import debian_mirror
from dbfleet_lab.containers.podman import LABEL, Podman
from dbfleet_lab.shell import as_root, run

RECIPES = LAB_DIR / "images"
# mmdebstrap's helpers are Python programs that need the system's Python, not that of a virtual environment.
SYSTEM_PATH = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}
NEWEST_PYTHON_PREFIX = "/opt/python"
NEWEST_PYTHON = f"{NEWEST_PYTHON_PREFIX}/bin/python3"
EQUIP = """\
export DEBIAN_FRONTEND=noninteractive
apt-get update && apt-get satisfy --yes --no-install-recommends "$@" && rm -rf /var/lib/apt/lists/* && apt-get clean"""
# Red Hat hosts have none of these. start-stop-daemon stays, because the init scripts in the images need it.
REMOVE_DEBIAN_TOOLS = """\
cd /usr/bin && rm -f apt apt-* dpkg* debconf* deb-systemd-* ucf* &&
cd /usr/sbin && rm -f dpkg* update-rc.d invoke-rc.d policy-rc.d adduser addgroup deluser delgroup &&
rm -rf /etc/apt /etc/dpkg /etc/debconf.conf /var/lib/apt /var/lib/dpkg /var/lib/ucf /var/cache/apt /var/cache/debconf"""


@dataclass(frozen=True)
class Image:
    """A node image. Its directory in images/ has a package list and a customization script."""

    name: str
    suite: str
    python: str
    systemd: bool
    packages: str = "deb"
    """The format of the database packages."""
    base: Image | None = None
    """The image that this one extends."""
    common: tuple[str, ...] = ()
    """Shared recipes, applied before its own."""
    privileged: bool = False
    """Whether its nodes run container engines."""
    on_request: bool = False
    """Whether it is built only when a fleet needs it."""

    @property
    def recipes(self) -> list[Path]:
        return [RECIPES / name for name in (*self.common, self.name) if (RECIPES / name).is_dir()]

    @property
    def digest(self) -> str:
        return digest(self.recipes, self.suite, *self._options(), self.base.digest if self.base else "")

    @property
    def tag(self) -> str:
        return f"localhost/dbfleet-lab-{self.name}:{self.digest}"

    def build(self, cache: Cache, podman: Podman) -> str:
        """Return the image's tag, building and importing it if needed."""
        if podman.run("image", "exists", self.tag, check=False).returncode:
            labels = [f"--change=LABEL {LABEL}=1", f"--change=LABEL {LABEL}.image={self.name}"]
            podman.run("import", "--quiet", *labels, str(self.tree(cache)), self.tag)
        return self.tag

    def with_packages(self, podman: Podman, dependencies: Sequence[str]) -> str:
        """Return the tag that nodes run: the image plus these Debian packages and, on rpm images, minus Debian's tools."""
        steps = [EQUIP] if dependencies else []
        if self.packages == "rpm":
            steps.append(REMOVE_DEBIAN_TOOLS)
        if not steps:
            return self.tag
        script, network = " && ".join(steps), "host" if dependencies else "none"
        tag, builder = f"{self.tag}-{digest([], script, *dependencies)}", f"dbfleet-lab-equip-{self.name}"
        with podman.cache.lock(f"equip-{self.name}"):
            if podman.run("image", "exists", tag, check=False).returncode:
                podman.remove([builder])
                podman.run(
                    "run", "--name", builder, f"--network={network}", self.tag, "sh", "-c", script, "sh", *dependencies
                )
                podman.run("commit", "--quiet", builder, tag)
                podman.remove([builder])
        return tag

    def bytecode(self, cache: Cache) -> list[str]:
        """Return the volumes that share the bytecode of Ansible's modules among Python 3 nodes."""
        if self.python != "/usr/bin/python3":
            return []
        custom = RECIPES / "sitecustomize.py"
        python = "python3.13" if self.suite == "trixie" else "python3.11"
        return [f"{cache.part('bytecode')}:/var/cache/dbfleet-lab", f"{custom}:/etc/{python}/{custom.name}:ro"]

    def interpreter(self) -> list[str]:
        """Return the volume that supplies the image's Python, if Debian has no package of it."""
        if self.python != NEWEST_PYTHON:
            return []
        version = (LAB_DIR.parents[1] / ".python-version").read_text(encoding="ascii").strip()
        prefix = conda.program("python", version).parents[1]
        return [f"{prefix}:{NEWEST_PYTHON_PREFIX}:ro"]

    def tree(self, cache: Cache) -> Path:
        """The root file system as a tar file, kept so that an image lost by a prune is back in seconds."""
        final = cache.part("images") / f"{self.name}-{self.digest}"
        with cache.lock(f"image-{self.name}"):
            if not final.exists():
                start = [f'--setup-hook=tar -C "$1" -xf {quote(str(self.base.tree(cache)))}'] if self.base else []
                with staged(final) as folder:
                    self._bootstrap(folder / "tree.tar", start)
        return final / "tree.tar"

    def _bootstrap(self, output: Path, start: Sequence[str]) -> None:
        hooks = [*start, *(f"--customize-hook={recipe / 'customize'}" for recipe in self.recipes)]
        mirror = debian_mirror()
        # On failure mmdebstrap sends SIGHUP to its process group, which must not be the lab's.
        alone = ["setsid", "--wait", "mmdebstrap"]
        command = [*alone, *self._options(), *hooks, self.suite, str(output), *([mirror] if mirror else [])]
        run(as_root(command, SYSTEM_PATH), timeout=1800)

    def _options(self) -> list[str]:
        lists = [file.read_text(encoding="ascii") for recipe in self.recipes for file in recipe.glob("packages")]
        include = "--include=" + ",".join("\n".join(lists).split())
        if self.base:
            return ["--variant=custom", include]
        slim = [f"--dpkgopt=path-exclude=/usr/share/{part}/*" for part in ("doc", "man", "locale", "info")]
        return ["--variant=minbase", include, *slim]


DEBIAN12 = Image("debian12", suite="bookworm", python="/usr/bin/python3", systemd=True)
OLDHOST = Image("oldhost", suite="bullseye", python="/usr/bin/python2.7", systemd=False)
IMAGES = {
    image.name: image
    for image in (
        DEBIAN12,
        replace(DEBIAN12, name="cluster", base=DEBIAN12),
        replace(DEBIAN12, name="rhel8", packages="rpm", base=DEBIAN12, common=("rpm",)),
        replace(DEBIAN12, name="debian13", suite="trixie", common=("debian12",), on_request=True),
        OLDHOST,
        replace(OLDHOST, name="centos6", packages="rpm", base=OLDHOST, common=("rpm",)),
        # Privileged Debian 12 hosts left cgroup hierarchies attached to the machine's kernel.
        replace(DEBIAN12, name="engines", suite="trixie", privileged=True, on_request=True),
    )
}
# It keeps the name, and so the tag, of the image that it runs.
IMAGES["newhost"] = replace(DEBIAN12, python=NEWEST_PYTHON, on_request=True)
PREBUILT = tuple(name for name, image in IMAGES.items() if not image.on_request)
