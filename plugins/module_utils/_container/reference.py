# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""References to images, such as influxdb:2.9.1."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

TAG = r"\w[\w.-]{0,127}"
DIGEST = r"sha256:[0-9a-f]{64}"
REPOSITORY = r"(?:[A-Za-z0-9][\w.-]*(?::\d+)?/)?[a-z0-9][a-z0-9._/-]*"
NOT_PULLED = "unknown"
"""In place of the revision of an image that is not on the node."""
_FORM = re.compile(r"({0})(?::({1}))?(?:@({2}))?\Z".format(REPOSITORY, TAG, DIGEST))
_MOVING = re.compile(r"(latest|alpine|stable|v?\d+(\.\d+)?(-[a-z]\w*)*)?\Z")


class Reference(collections.namedtuple("Reference", ["repository", "tag", "digest"])):
    """REPOSITORY[:TAG][@DIGEST]. A part that is missing is ""."""

    def __str__(self):
        # type: () -> str
        text = self.repository
        if self.tag:
            text += ":" + self.tag
        if self.digest:
            text += "@" + self.digest
        return str(text)

    @property
    def version(self):
        # type: () -> str
        """The full version in the tag, or ""."""
        match = re.match(r"^v?(\d+\.\d+\.\d+)(?:$|[-_.])", self.tag)
        return match.group(1) if match else ""

    @property
    def is_moving(self):
        # type: () -> bool
        """Whether a registry gives this name to later versions too."""
        return not self.digest and bool(_MOVING.match(self.tag))

    @property
    def has_own_tag(self):
        # type: () -> bool
        """Whether the tag follows none of the official images' conventions, such as prod."""
        return not (self.version or _MOVING.match(self.tag))

    @property
    def variant(self):
        # type: () -> str
        """The variant in the tag, such as alpine; "" for the default one, and for a tag of the operator's own."""
        if self.tag == "alpine":
            return "alpine"
        match = re.match(r"(?:latest|stable|v?\d+(?:\.\d+)*)-([a-z][\w.-]*)\Z", self.tag)
        return match.group(1) if match else ""

    @property
    def is_fixed(self):
        # type: () -> bool
        """Whether no pull can give this reference another version."""
        return bool(self.digest or self.version)

    def shares_repository(self, other):
        # type: (Reference) -> bool
        """Return whether two repositories are equal, or one is the other with a registry before it."""
        # Engines complete a short name with a registry, and that of an official image also with library/.
        short, full = sorted([_without_library(self.repository), _without_library(other.repository)], key=len)
        return bool(re.match(r"(([^/]*[.:][^/]*|localhost)/)?" + re.escape(short) + r"\Z", full))

    def spelled_like(self, other):
        # type: (Reference) -> Reference
        """Return this reference with the other's repository if its own is a short name for that; else unchanged."""
        is_short = self.shares_repository(other) and len(self.repository) <= len(other.repository)
        return self._replace(repository=other.repository) if is_short else self


def _without_library(repository):
    # type: (str) -> str
    return re.sub(r"(^|/)library/", r"\1", repository)


def is_valid(text):
    # type: (str) -> bool
    return bool(_FORM.match(text))


def parse(text):
    # type: (str) -> Reference
    """Split a reference. A text that is not valid becomes the repository as a whole."""
    match = _FORM.match(text)
    if not match:
        return Reference(text, tag="", digest="")
    repository, tag, digest = match.groups("")
    return Reference(repository, tag, digest)
