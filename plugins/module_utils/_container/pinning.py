# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the reference that a definition gets, so that it names exactly a staged image.

An upgrade writes the operator's reference. A rollback writes the former one only if no pull can move it to another version. Otherwise
it writes the full version, with the former variant. It adds the digest where that tag may be missing from the registry or may name
another build there: for a tag or a repository of the operator's own, for a unit that pulls at each start, and after a rebuild.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import posixpath

from .._errors import FleetError
from . import logins
from .products import PRODUCTS
from .reference import Reference, parse

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def for_upgrade(engine, record):
    # type: (Any, Dict[str, Any]) -> str
    """Return the staged reference. Its tag may have moved or been pruned since, and an image that was loaded again has no digest."""
    wanted = parse(record["reference"])
    if _names(engine, wanted, record):
        return str(wanted)
    if wanted._replace(digest="").is_moving:
        wanted = _with_version(wanted, record)
    return _tagged(engine, wanted, record)


def for_rollback(definition, record):
    # type: (Any, Dict[str, Any]) -> str
    """Return a reference to the former image that the next pull cannot move."""
    engine, former = definition.engine, parse(record["reference"])
    if former.digest and _names(engine, former, record):
        return str(former)

    versioned = former._replace(digest="") if former.version else _with_version(former, record)
    if _needs_digest(former, record, definition.pulls):
        shown = former if former.has_own_tag else versioned
        may_pull = bool(definition.container.server())  # a slow registry must not prolong an outage
        for digest in _registry_digests(record):
            pinned = shown._replace(digest=digest)
            if _names(engine, pinned, record, may_pull) and _can_write(definition, pinned):
                return str(pinned)

    # An image that never was in a registry has no digest. Its own tag stays while it names the image.
    if former.has_own_tag and not _registry_digests(record) and _names(engine, former, record):
        return str(former)
    return _tagged(engine, versioned, record)


def _needs_digest(former, record, pulls):
    # type: (Reference, Dict[str, Any], bool) -> bool
    if former.repository.startswith("localhost/"):
        return False
    if record.get("revision"):  # the registry gives the version's tag to its latest rebuild
        return True
    if former.version:
        return False
    is_official_name = posixpath.basename(former.repository) in [product.name for product in PRODUCTS.values()]
    return pulls or former.has_own_tag or not is_official_name


def _registry_digests(record):
    # type: (Dict[str, Any]) -> List[str]
    """The last digest of a record is the image's id."""
    return list(record["digests"][:-1])


def _with_version(reference, record):
    # type: (Reference, Dict[str, Any]) -> Reference
    version = record["version"].partition("+")[0]
    return Reference(reference.repository, "-".join(filter(None, [version, reference.variant])), "")


def _names(engine, reference, record, may_pull=True):
    # type: (Any, Reference, Dict[str, Any], bool) -> bool
    """Return whether a reference names the staged image on this node. A pull gives a loaded image its digest back."""
    image = engine.inspect("image", str(reference))
    if reference.digest and may_pull and not image:
        logins.pull(engine, str(reference))
        image = engine.inspect("image", str(reference))
    return bool(image.get("Id") == record["id"])


def _can_write(definition, reference):
    # type: (Any, Reference) -> bool
    """Return whether the definition has room for a reference. influxdb:${VERSION}-alpine has none for a digest."""
    try:
        definition.edits(str(reference))
    except FleetError:
        return False
    return True


def _tagged(engine, reference, record):
    # type: (Any, Reference, Dict[str, Any]) -> str
    """Give the staged image a reference's tag, and return that without a digest."""
    reference = reference._replace(digest="")
    if not _names(engine, reference, record):
        engine.call(["tag", record["id"], str(reference)])
    return str(reference)
