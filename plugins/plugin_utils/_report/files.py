# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads report files, and writes them atomically. Only their owner can read them: they can hold a row of data."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from pathlib import Path

from ...module_utils import _limits
from ...module_utils._errors import FleetError
from ...module_utils._host.files import replacing
from .._records import Facts
from .html import page
from .junit import junit
from .markdown import markdown
from .records import Report

JSON = "report.json"
HTML = "report.html"
MARKDOWN = "report.md"
JUNIT = "junit.xml"
MODE = 0o600


def rendered(report: Report) -> dict[str, str]:
    """Return the rendered formats by file name."""
    return {HTML: page(report), MARKDOWN: markdown(report), JUNIT: junit(report)}


def dumped(report: Facts, is_indented: bool = True) -> str:
    """Return report.json. Indenting it takes several times as long."""
    indent = 2 if is_indented else None
    return json.dumps(report, indent=indent, ensure_ascii=False, allow_nan=False) + "\n"


def read(path: Path) -> str:
    """Return the text of a report.json."""
    try:
        content = _limits.DOCUMENT.read(str(path))
        return content.decode(json.detect_encoding(content))
    except (OSError, UnicodeDecodeError) as error:
        raise FleetError(
            f"{path} cannot be read: {error}", "a report.json", "set source to the report.json of an earlier run"
        ) from error


def write(directory: Path, files: Mapping[str, str]) -> None:
    """Create the directory, and replace each file atomically."""
    try:
        directory.mkdir(parents=True, exist_ok=True)
        for name, text in files.items():
            with replacing(str(directory / name), f".{os.getpid()}", MODE) as stream:
                stream.write(text.encode())
    except OSError as error:
        raise FleetError(
            f"The report cannot be written to {directory}: {error.strerror or error}",
            "a writable directory on the controller",
            "set fleet_report_dir to another directory",
        ) from error
