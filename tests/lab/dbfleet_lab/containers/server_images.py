# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Images of database servers, each cached as a store: a directory in the layout of a registry's storage."""

from __future__ import annotations

import hashlib
import io
import json
import os
import re
import tarfile
from collections.abc import Callable, Iterable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from dbfleet_lab.cache import Cache, digest, staged
from dbfleet_lab.containers.images import RECIPES
from dbfleet_lab.packaging.influx_binaries import Binaries
from dbfleet_lab.shell import LabError, run

OCI = "application/vnd.oci.image"
MANIFEST = f"{OCI}.manifest.v1+json"
OWN = {"1.4.3": 0, "1.8.10": 1500}
"""The server's uid in each of the lab's own InfluxDB images."""
ENTRYPOINT = RECIPES / "server-entrypoint"
TOOLS = ("sh", "cat", "chown", "env", "id", "ls", "mkdir", "sleep", "stat", "test", "true")
"""Programs that the lab's own images take from the test machine."""
STORAGE = "/var/lib/influxdb"
CONFIG = f"""\
reporting-disabled = true

[meta]
dir = "{STORAGE}/meta"

[data]
dir = "{STORAGE}/data"
wal-dir = "{STORAGE}/wal"
"""


def selected(cache: Cache) -> list[Path]:
    """Return the stores of the archives in DBFLEET_LAB_IMAGES or, without it, of the lab's own images."""
    directory = os.environ.get("DBFLEET_LAB_IMAGES")
    if not directory:
        return [_store(cache, Binaries(version).name, partial(build, cache, version, {})) for version in OWN]
    archives = {file: file.stat() for file in sorted(Path(directory).resolve().glob("*.tar"))}
    if not archives:
        raise LabError(f"DBFLEET_LAB_IMAGES: no docker-archive (*.tar) in {directory}")
    return [
        _store(cache, f"{file} {status.st_size} {status.st_mtime_ns}", partial(_import, file))
        for file, status in archives.items()
    ]


def blob(store: Path, name: str) -> Path:
    """Return the file of a digest."""
    value = name.removeprefix("sha256:")
    return store / "blobs/sha256" / value[:2] / value / "data"


def _store(cache: Cache, source: str, fill: Callable[[Path], None]) -> Path:
    final = cache.part("images") / f"server-{digest([Path(__file__), ENTRYPOINT], source)}"
    if not final.exists():
        with cache.lock("build"):
            if not final.exists():
                with staged(final) as folder:
                    fill(folder)
    return final


def _import(file: Path, store: Path) -> None:
    try:
        with tarfile.open(file) as archive:

            def read(name: str) -> bytes:
                return (archive.extractfile(name) or io.BytesIO()).read()

            for image in json.loads(read("manifest.json")):
                _add(store, image["RepoTags"], read(image["Config"]), map(read, image["Layers"]))
    except (tarfile.TarError, KeyError, TypeError) as error:
        raise LabError(f"{file} is not a complete docker-archive with a tag: {error}") from error


def _add(store: Path, tags: Sequence[str], config: bytes, layers: Iterable[bytes]) -> None:
    """Add an image. Layers are not compressed, which makes a pull cheap."""

    def put(kind: str, content: bytes) -> dict[str, Any]:
        name = _sha256(content)
        _write(blob(store, name), content)
        return {
            "mediaType": kind + ("+gzip" if content[:2] == b"\x1f\x8b" else ""),
            "digest": name,
            "size": len(content),
        }

    parts = [put(f"{OCI}.config.v1+json", config), *(put(f"{OCI}.layer.v1.tar", layer) for layer in layers)]
    description = {"schemaVersion": 2, "mediaType": MANIFEST, "config": parts[0], "layers": parts[1:]}
    manifest = put(MANIFEST, json.dumps(description).encode())["digest"]
    for reference in tags:
        name, _colon, tag = reference.removeprefix("docker.io/").rpartition(":")
        repository = store / "repositories" / (name if "/" in name else f"library/{name}")
        links = {f"_layers/{part['digest']}": part["digest"] for part in parts}
        links.update({f"_manifests/revisions/{manifest}": manifest, f"_manifests/tags/{tag}/current": manifest})
        for place, target in links.items():
            _write(repository / place.replace(":", "/") / "link", target.encode())


def build(cache: Cache, version: str, labels: dict[str, str], store: Path) -> None:
    """Add one of the lab's own InfluxDB images to a store."""
    layer = _layer(Binaries(version).build(cache), OWN[version])
    config = {
        "created": "2026-01-01T00:00:00Z",
        "architecture": "amd64",
        "os": "linux",
        "rootfs": {"type": "layers", "diff_ids": [_sha256(layer)]},
        "history": [{"created": "2026-01-01T00:00:00Z", "created_by": "dbfleet_lab"}],
        "config": {
            "User": "influxdb" if OWN[version] else "",
            "Env": ["PATH=/usr/bin:/bin", f"INFLUXDB_VERSION={version}"],
            "Volumes": {STORAGE: {}},
            "ExposedPorts": {"8086/tcp": {}},
            "Entrypoint": ["/entrypoint.sh"],
            "Cmd": ["influxd"],
            "Labels": labels,
        },
    }
    _add(store, [f"influxdb:{version}"], json.dumps(config).encode(), [layer])


def _layer(binaries: Path, uid: int) -> bytes:
    """Return the root file system of an InfluxDB image."""
    tools = [f"/bin/{name}" for name in TOOLS]
    libraries = re.findall(r"(/\S+) \(0x", run(["ldd", *tools]).stdout)
    programs = {name: Path(name) for name in (*tools, *libraries)} | {"/entrypoint.sh": ENTRYPOINT}
    programs.update({f"/usr/bin/{name}": binaries / name for name in ("influxd", "influx")})
    texts = {
        "/etc/influxdb/influxdb.conf": CONFIG,
        "/etc/passwd": f"root:x:0:0::/root:/bin/sh\ninfluxdb:x:1500:1500::{STORAGE}:/bin/sh\n",
        "/etc/group": "root:x:0:\ninfluxdb:x:1500:\n",
    }
    files = {name: file.read_bytes() for name, file in programs.items()}
    files.update({name: text.encode() for name, text in texts.items()})
    parents = {str(parent) for name in (*files, STORAGE) for parent in Path(name).parents[:-1]}
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w") as archive:
        for name in sorted({*files, *parents, STORAGE, "/root", "/tmp"}):
            entry, content = tarfile.TarInfo(name[1:]), files.get(name, b"")
            entry.type, entry.size = tarfile.REGTYPE if name in files else tarfile.DIRTYPE, len(content)
            entry.mode = 0o644 if name in texts else 0o1777 if name == "/tmp" else 0o755
            entry.uid = entry.gid = uid if name == STORAGE else 0
            archive.addfile(entry, io.BytesIO(content))
    return output.getvalue()


def _sha256(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def _write(file: Path, content: bytes) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(content)
