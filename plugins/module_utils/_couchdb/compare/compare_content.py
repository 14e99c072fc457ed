# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the bodies and attachments of documents that have the same revision on both sides."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib

from ..api.api import url_path
from ..api.database_api import document_path
from ..api.long_ids import is_long

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

BATCH = 20
"""Bodies in memory at once."""


def different_content(sides, names):
    # type: (List[Any], List[str]) -> List[str]
    """Return the documents whose content differs under one revision."""
    different = []  # type: List[str]
    for start in range(0, len(names), BATCH):
        source, target = [side.client.documents(side.database, names[start : start + BATCH]) for side in sides]
        different += [name for name in sorted(set(source) & set(target)) if _differs(sides, source[name], target[name])]
    return different


def _differs(sides, source, target):
    # type: (List[Any], Dict[str, Any], Dict[str, Any]) -> bool
    if source["_rev"] != target["_rev"] or source == target:
        return False
    if _without_storage(source) != _without_storage(target):
        return True
    # The digest covers the stored bytes, which depend on each server's compression settings.
    suspects = [name for name, stub in source["_attachments"].items() if stub != target["_attachments"][name]]
    return any(_content(sides[0], source, name) != _content(sides[1], target, name) for name in suspects)


def _without_storage(document):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    return dict(
        document,
        _attachments={name: stub.get("content_type") for name, stub in document.get("_attachments", {}).items()},
    )


def _content(side, document, attachment):
    # type: (Any, Dict[str, Any], str) -> str
    name = document["_id"]
    if is_long(name + attachment):
        body = side.client.documents(side.database, [name], "attachments").get(name, {})
        return body.get("_attachments", {}).get(attachment, {}).get("data")
    digest = hashlib.sha256()
    for chunk in side.client.chunks(
        document_path(side.database, name, attachment) + "?rev=" + url_path(document["_rev"])[1:]
    ):
        digest.update(chunk)
    return digest.hexdigest()
