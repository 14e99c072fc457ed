# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the bodies and attachments of documents that have the same revision on both sides.

Only the winning revisions of live documents are read. A document that a side lacks, or whose revisions differ, is no
difference here: that is for compare_revisions.py. An attachment is downloaded only if its two stubs differ.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import hashlib

from ... import _annotations as t  # noqa: F401
from ..api.api import url_value
from ..api.database_api import document_path
from ..api.long_ids import is_long
from .compare_revisions import Side  # noqa: F401

BATCH = 20
"""Bodies in memory at once."""


def different_content(sides, names):
    # type: (list[Side], list[str]) -> list[str]
    """Return the ids of the documents whose content differs under one revision."""
    source, target = sides
    different = []
    for start in range(0, len(names), BATCH):
        batch = names[start : start + BATCH]
        in_source = source.client.documents(source.database, batch)
        in_target = target.client.documents(target.database, batch)
        for name in sorted(set(in_source) & set(in_target)):
            if _differs(source, target, in_source[name], in_target[name]):
                different.append(name)
    return different


def _differs(source, target, original, copy):
    # type: (Side, Side, dict[str, t.Any], dict[str, t.Any]) -> bool
    """Return whether a document of the source and its copy in the target have one revision but different content."""
    if original["_rev"] != copy["_rev"] or original == copy:
        return False
    if _without_storage_details(original) != _without_storage_details(copy):
        return True
    # A stub's digest covers the stored bytes, which depend on each server's compression settings.
    for attachment, stub in original["_attachments"].items():
        if stub == copy["_attachments"][attachment]:
            continue
        if _attachment_fingerprint(source, original, attachment) != _attachment_fingerprint(target, copy, attachment):
            return True
    return False


def _without_storage_details(document):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return a document in which each attachment is reduced to its content type."""
    content_types = {name: stub.get("content_type") for name, stub in document.get("_attachments", {}).items()}
    return dict(document, _attachments=content_types)


def _attachment_fingerprint(side, document, attachment):
    # type: (Side, dict[str, t.Any], str) -> t.Optional[str]
    """Return the SHA-256 of an attachment. If its path does not fit into a URL, return its content in Base64."""
    name = document["_id"]
    if is_long(name + attachment):
        with_attachments = side.client.documents(side.database, [name], "attachments").get(name, {})
        return with_attachments.get("_attachments", {}).get(attachment, {}).get("data")
    path = document_path(side.database, name, attachment) + "?rev=" + url_value(document["_rev"])
    digest = hashlib.sha256()
    for chunk in side.client.chunks(path):
        digest.update(chunk)
    return digest.hexdigest()
