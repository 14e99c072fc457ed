# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and writes the private files of the state directory."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import json

from ansible.module_utils.common.text.converters import to_native

from .. import _annotations as t  # noqa: F401
from . import links
from .files import replacing


def make_dir(path):
    # type: (str) -> None
    """Create a directory and its missing parents, for their owner only."""
    links.make_dirs(path, 0o700)


def native(value):
    # type: (t.Any) -> t.Any
    """Convert text to the native str, recursively. Python 2.7 cannot format non-ASCII unicode into a message."""
    if isinstance(value, dict):
        return {native(key): native(entry) for key, entry in value.items()}
    if isinstance(value, list):
        return [native(entry) for entry in value]
    return to_native(value, nonstring="passthru")


def read_json(path):
    # type: (str) -> dict[str, t.Any]
    """Return a file's JSON object, or {} if it is missing or unreadable, as after a power failure."""
    try:
        with io.open(path, encoding="utf-8") as source:
            content = native(json.load(source))
    except (IOError, OSError, ValueError):
        return {}
    if not isinstance(content, dict):
        return {}
    return content


def write_json(path, value, durable=False):
    # type: (str, dict[str, t.Any], bool) -> None
    """Write a JSON object with replace()."""
    replace(path, json.dumps(value, sort_keys=True).encode("utf-8"), durable)


def replace(path, content, durable=False):
    # type: (str, bytes, bool) -> None
    """Write a file that only its owner can read, atomically; durable waits until it is on disk."""
    with replacing(path, ".new", durable=durable) as target:
        target.write(content)
