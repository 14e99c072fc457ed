# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Chooses the reference that a definition gets, so that it names exactly a staged image.

An upgrade writes the operator's reference. A rollback writes the former one only if no pull can move it to another
version. Otherwise it writes the full version, with the former variant. It adds the digest where that tag may be missing
from the registry or may name another build there: after a rebuild and, if the former tag had no full version, for a tag
or a repository of the operator's own and for a unit that pulls at each start.

A digest is written only if it names the image on this node, and if the definition has room for it. Otherwise the image
gets the version's tag on this node. Whatever is returned names the staged image here; what a registry has under that
tag is not known.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import posixpath

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._runtime.engine import Engine  # noqa: F401
from . import logins
from .definition import Definition  # noqa: F401
from .products import PRODUCTS
from .reference import Reference, parse


def for_upgrade(engine, record):
    # type: (Engine, dict[str, t.Any]) -> str
    """Return the staged reference if it still names its image, or else a tag that the image gets now."""
    wanted = parse(record["reference"])
    if _names_image(engine, wanted, record):
        return str(wanted)
    # Its tag has moved or was pruned, or the image was loaded again and has no digest.
    if wanted._replace(digest="").is_moving:
        wanted = _with_version(wanted, record)
    return _give_tag(engine, wanted, record)


def for_rollback(definition, record):
    # type: (Definition, dict[str, t.Any]) -> str
    """Return a reference to the former image that the next pull cannot move."""
    engine = definition.engine
    former = parse(record["reference"])
    if former.digest and _names_image(engine, former, record):
        return str(former)

    versioned = former._replace(digest="") if former.version else _with_version(former, record)
    if _needs_digest(former, record, definition.pulls):
        tagged = former if former.has_own_tag else versioned
        may_pull = bool(definition.container.server())  # a slow registry must not prolong an outage
        for digest in _registry_digests(record):
            pinned = tagged._replace(digest=digest)
            if _names_image(engine, pinned, record, may_pull) and _can_write(definition, pinned):
                return str(pinned)

    # An image that never was in a registry has no digest. Its own tag stays while it names the image.
    if former.has_own_tag and not _registry_digests(record) and _names_image(engine, former, record):
        return str(former)
    return _give_tag(engine, versioned, record)


def offline_reference(engine, record):
    # type: (Engine, dict[str, t.Any]) -> str
    """Return the reference for a restore, which asks no registry. A loaded image has lost its digest."""
    former = parse(record["reference"])
    if former.digest and _names_image(engine, former, record, may_pull=False):
        return str(former)
    return str(former._replace(digest="") if former.version else _with_version(former, record))


def for_restore(engine, record):
    # type: (Engine, dict[str, t.Any]) -> str
    """Return offline_reference(), and make it name the image."""
    reference = parse(offline_reference(engine, record))
    return str(reference) if reference.digest else _give_tag(engine, reference, record)


def _needs_digest(former, record, pulls):
    # type: (Reference, dict[str, t.Any], bool) -> bool
    """Return whether a rollback should write a digest. pulls: whether the definition pulls at each start."""
    if former.repository.startswith("localhost/"):
        return False
    if record.get("revision"):  # the registry gives the version's tag to its latest rebuild
        return True
    if former.version:
        return False
    is_official_name = posixpath.basename(former.repository) in [product.name for product in PRODUCTS.values()]
    return pulls or former.has_own_tag or not is_official_name


def _registry_digests(record):
    # type: (dict[str, t.Any]) -> list[str]
    """Return a record's digests without the last one, which is the image's id."""
    return list(record["digests"][:-1])


def _with_version(reference, record):
    # type: (Reference, dict[str, t.Any]) -> Reference
    """Return a reference with a record's full version as its tag, in the same variant and without a digest."""
    tag = record["version"].partition("+")[0]  # without the revision
    if reference.variant:
        tag += "-" + reference.variant
    return Reference(reference.repository, tag, digest="")


def _names_image(engine, reference, record, may_pull=True):
    # type: (Engine, Reference, dict[str, t.Any], bool) -> bool
    """Return whether a reference names a record's image on this node. A digest that the node lacks is pulled first."""
    image = engine.inspect("image", str(reference))
    if reference.digest and may_pull and not image:
        logins.pull(engine, str(reference))  # this gives a loaded image its digest back
        image = engine.inspect("image", str(reference))
    return bool(image.get("Id") == record["id"])


def _can_write(definition, reference):
    # type: (Definition, Reference) -> bool
    """Return whether the definition has room for a reference. influxdb:${VERSION}-alpine has none for a digest."""
    try:
        definition.edits(str(reference))
    except FleetError:
        return False
    return True


def _give_tag(engine, reference, record):
    # type: (Engine, Reference, dict[str, t.Any]) -> str
    """Give the staged image a reference's tag, and return that without a digest."""
    reference = reference._replace(digest="")
    if not _names_image(engine, reference, record):
        engine.call(["tag", record["id"], str(reference)])
    return str(reference)
