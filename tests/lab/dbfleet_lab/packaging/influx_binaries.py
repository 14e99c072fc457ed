# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compiles InfluxDB binaries from Debian's source package and the lab's sources, stamped with a version."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path

from dbfleet_lab import influxdb_0_11
from dbfleet_lab.cache import Cache, digest, staged
from dbfleet_lab.shell import LabError, run

GOPATH = Path("/usr/share/gocode")
PROJECT = "github.com/influxdata/influxdb"
RUN_COMMAND = GOPATH / "src" / PROJECT / "cmd/influxd/run/command.go"

# The statement that creates the server, and its replacement in the faulty build. If metadata exists, that build fails
# after a short delay, like a server whose meta directory belongs to root (observed on 1.4.3).
CREATE_SERVER = "s, err := NewServer(config, buildInfo)"
FAIL_TO_CREATE = """if _, missing := os.Stat(filepath.Join(config.Meta.Dir, "meta.db")); missing == nil {
        time.Sleep(200 * time.Millisecond)
        return fmt.Errorf("create server: open %s: permission denied", filepath.Join(config.Meta.Dir, "id"))
    }
    s, err := NewServer(config, buildInfo)"""


# GOPATH mode takes all dependencies from Debian's packages, offline. Without cgo, the binaries also run on images with an
# older C library.
GO = {"GO111MODULE": "off", "GOPATH": str(GOPATH), "GOFLAGS": "", "CGO_ENABLED": "0"}


@dataclass(frozen=True)
class Binaries:
    """One build of influxd, influx and influx_tsm. Before 0.12, influxd is the lab's wrapper."""

    version: str
    bad: bool = False

    @property
    def name(self) -> str:
        sources = digest(
            [], *self._options(), *GO.values(), influxdb_0_11.sources(), FAIL_TO_CREATE if self.bad else ""
        )
        return f"{self.version}{'-bad' if self.bad else ''}-{sources}"

    def build(self, cache: Cache) -> Path:
        """Return the directory of the binaries, compiling them if needed."""
        final = cache.part("engines") / self.name
        if not final.exists():
            with staged(final) as folder:
                if influxdb_0_11.is_old(self.version):
                    self._compile_own(cache, folder, "influxd")
                else:
                    overlay = [_failing(folder)] if self.bad else []
                    self._compile(cache, folder / "influxd", "cmd/influxd", *overlay)
                self._compile(cache, folder / "influx", "cmd/influx")
                self._compile_own(cache, folder, "influx_tsm")
        return final

    def _compile_own(self, cache: Cache, folder: Path, program: str) -> None:
        overlay = influxdb_0_11.overlay(program, self.version, GOPATH / "src" / PROJECT, folder)
        self._compile(cache, folder / program, f"{influxdb_0_11.PLACE}/{program}", f"-overlay={overlay}")

    def _compile(self, cache: Cache, output: Path, package: str, *options: str) -> None:
        command = ["go", "build", *self._options(), *options, "-o", str(output), f"{PROJECT}/{package}"]
        run(command, env={**GO, "GOCACHE": str(cache.part("go-build"))}, cwd="/")

    def _options(self) -> list[str]:
        stamps = {"version": self.version, "branch": "lab", "commit": "dbfleet-lab"}
        flags = " ".join(["-s -w", *(f"-X main.{name}={value}" for name, value in stamps.items())])
        return ["-trimpath", "-ldflags", flags]


def _failing(folder: Path) -> str:
    """Return the go option that builds a server which fails at startup."""
    source = RUN_COMMAND.read_text(encoding="utf-8")
    if source.count(CREATE_SERVER) != 1:
        raise LabError(
            f"{RUN_COMMAND} does not contain exactly one {CREATE_SERVER!r}; adapt influx_binaries.py to this version"
        )
    patched = folder / "command.go"
    patched.write_text(source.replace(CREATE_SERVER, FAIL_TO_CREATE), encoding="utf-8")
    return _overlay(folder, RUN_COMMAND, patched)


def _overlay(folder: Path, place: Path, source: Path) -> str:
    """Return the go option that replaces one source file of the server."""
    overlay = folder / f"{source.parent.name}.json"
    overlay.write_text(json.dumps({"Replace": {str(place): str(source)}}), encoding="utf-8")
    return f"-overlay={overlay}"
