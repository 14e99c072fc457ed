# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Download the vendors' packages: download.py LIST DIRECTORY. Packages that are already there are kept."""

from __future__ import annotations

import sys
from functools import partial
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "tools"), str(TESTS / "lab")]

import common  # noqa: E402  (the path above is needed first)

from dbfleet_lab.packaging import vendor_packages  # noqa: E402
from dbfleet_lab.shell import LabError  # noqa: E402

CURL = ["curl", "--fail", "--silent", "--show-error", "--location", "--proto", "=https", "--max-time", "900"]


def listed(file):
    """Return the version of each URL."""
    rows = [line.split() for line in file.read_text(encoding="utf-8").splitlines() if not line.startswith("#")]
    return {row[0].format(version): version for row in rows for version in row[1:]}


def fetch(url, version, directory):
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
