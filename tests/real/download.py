# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Download the vendors' releases: download.py LIST DIRECTORY. Those that are already there are kept.

A .deb is stored as it is. A .tar.gz is a release of InfluxDB Cluster, whose binaries go into DIRECTORY/VERSION.
"""

from __future__ import annotations

import shutil
import sys
import tarfile
import tempfile
from functools import partial
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "tools"), str(TESTS / "lab")]

import common  # noqa: E402  (the path above is needed first)

from dbfleet_lab.packaging import vendor_packages  # noqa: E402
from dbfleet_lab.shell import LabError  # noqa: E402

CURL = ["curl", "--fail", "--silent", "--show-error", "--location", "--proto", "=https", "--max-time", "900"]
CLUSTER_BINARIES = {"influx", "influx_inspect", "influxd", "influxd-ctl", "influxd-meta"}


def listed(file):
    """Return the version of each URL."""
    rows = [line.split() for line in file.read_text(encoding="utf-8").splitlines() if not line.startswith("#")]
    return {row[0].format(version): version for row in rows for version in row[1:]}


def fetch(url, version, directory):
    if url.endswith(".tar.gz"):
        fetch_cluster_binaries(url, version, directory)
    else:
        fetch_package(url, version, directory)


def fetch_cluster_binaries(url, version, directory):
    """Create DIRECTORY/VERSION, but only with all binaries and an influxd of that version."""
    if (directory / version).exists():
        return
    with tempfile.TemporaryDirectory(dir=directory) as scratch:
        archive = Path(scratch, "release.tar.gz")
        binaries = Path(scratch, "binaries")
        binaries.mkdir()
        common.output(*CURL, "--output", archive, "--url", url)
        try:
            extract_cluster_binaries(archive, binaries)
        except (tarfile.TarError, EOFError) as error:
            raise common.ToolError(f"{url} is not a complete archive: {error}") from error

        missing = CLUSTER_BINARIES - {file.name for file in binaries.iterdir()}
        if missing:
            raise common.ToolError(f"{url} lacks {', '.join(sorted(missing))}")
        try:
            banner = common.output(binaries / "influxd", "version")
        except OSError as error:
            raise common.ToolError(f"the influxd of {url} does not run on this machine: {error}") from error
        if f"v{version}" not in banner.split():
            raise common.ToolError(f"{url} is not version {version}: {banner.strip()}")
        binaries.rename(directory / version)


def extract_cluster_binaries(archive, destination):
    """Copy the binaries out of the archive, whichever directory they are in."""
    with tarfile.open(archive, "r:gz") as members:
        for member in members:
            binary = destination / Path(member.name).name
            if member.isfile() and binary.name in CLUSTER_BINARIES:
                with binary.open("wb") as file:
                    shutil.copyfileobj(members.extractfile(member), file)
                binary.chmod(0o755)


def fetch_package(url, version, directory):
    file = directory / url.rpartition("/")[2]
    if file.exists():
        return
    part = file.with_suffix(".part")
    try:
        common.output(*CURL, "--output", part, "--url", url)
        if [one.version for one in vendor_packages.choose({part: vendor_packages.fields(part)})] != [version]:
            raise common.ToolError(f"{url} is not an amd64 package of version {version}")
        part.rename(file)
    except LabError as error:
        raise common.ToolError(f"{url} is not a package: {error}") from error
    finally:
        part.unlink(missing_ok=True)


def download():
    versions, directory = map(Path, sys.argv[1:])
    directory.mkdir(parents=True, exist_ok=True)
    return common.attempt_all(
        {url: partial(fetch, url, version, directory) for url, version in listed(versions).items()}
    )


if __name__ == "__main__":
    common.main(download)
