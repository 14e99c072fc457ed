# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stores text on a node for a later step or run. The file is replaced atomically, flushed, and private to its owner.

ansible-core 2.22 redacts the value of content in all later output, so a text that a diff shows must come as base64.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import io
import os

from ansible.module_utils.common.text.converters import to_bytes
from ansible.module_utils.common.validation import check_type_path

from .. import _annotations as t  # noqa: F401
from .._host.lock import private_dir
from .._host.store import replace

ARGUMENTS = {
    "path": {"type": "path", "required": True},
    "content": {"type": "str", "required": True, "no_log": True},
    "encoding": {"type": "str", "choices": ["text", "base64"], "default": "text"},
    "preceded_by": {"type": "dict", "default": {}, "no_log": True},  # texts by path, on disk before path is written
}
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def _has_content(path, content):
    # type: (str, bytes) -> bool
    if not os.path.isfile(path):
        return False
    with io.open(path, "rb") as stream:
        return stream.read() == content


def note(path, content, check_mode):
    # type: (str, t.Any, bool) -> dict[str, t.Any]
    """Write the content durably, unless the file already has it."""
    wanted = to_bytes(content)
    changed = not _has_content(path, wanted)
    if changed and not check_mode:
        private_dir(os.path.dirname(path))
        replace(path, wanted, durable=True)
    return {"changed": changed, "path": path}


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    results = []
    for path, content in sorted(params["preceded_by"].items()):
        results.append(note(check_type_path(path), content, check_mode))
    content = params["content"]
    if params.get("encoding") == "base64":
        content = base64.b64decode(content)
    results.append(note(params["path"], content, check_mode))
    return {"changed": any(result["changed"] for result in results), "path": params["path"]}
