# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Query one CouchDB or Cloudant Local node."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._http.addresses import resolve
from ..._version_rules.couchdb import NODE_API
from ..api.client import (
    Client,  # noqa: F401
    release,
)

SECTIONS = ("couchdb", "cloudant")
"""CouchDB reads the maintenance flag in the first section. Some of Cloudant's documentation sets it in the second."""
KEY = "maintenance_mode"
REBUILDING = "rebuild"
"""The value in the second section while a member is rebuilt. Each query of the flag shows it, also without SSH."""


NEED_ERLANG_NAME = ("name", "maintenance", "replication")
"""The values of the option gather that need the node's Erlang name."""


def own_name(client, host, resolve=resolve):
    # type: (Client, str, t.Callable[[str], list[str]]) -> t.Optional[str]
    """Return the Erlang name that the node reports, or else that of the only member at this host, or None.

    The only connected member is the node itself, whatever its address.
    """
    name = client.node_name()
    if name is not None:
        return name
    candidates = client.membership()["all_nodes"]
    own_addresses = _addresses(host, resolve)
    if len(candidates) > 1:
        candidates = [member for member in candidates if own_addresses & _addresses(erlang_host(member), resolve)]
    if len(candidates) == 1:
        return candidates[0]
    return None


def erlang_host(name):
    # type: (str) -> str
    """Return the host in an Erlang name: "db1" for "couchdb@db1"."""
    return name.partition("@")[2]


def _addresses(host, resolve):
    # type: (str, t.Callable[[str], list[str]]) -> set[str]
    """Return a host's name and its IP addresses."""
    return set([host.lower()] + resolve(host))


def read_flags(client, name):
    # type: (Client, str) -> dict[str, t.Optional[str]]
    """Return the key maintenance_mode in each section, None where it is not set."""
    return {section: client.config(name, section, KEY) for section in SECTIONS}


def is_being_rebuilt(node):
    # type: (t.Mapping[str, t.Any]) -> bool
    """Return whether a result of read_node() shows an unfinished rebuild."""
    flags = node.get("maintenance") or {}
    return bool(flags.get("cloudant") == REBUILDING)


def read_node(client, host, gather, name=None):
    # type: (Client, str, list[str], t.Optional[str]) -> dict[str, t.Any]
    """Return the result of cloudant_node_info. name is the fallback Erlang name."""
    info = _product_info(client.welcome())
    if "up" in gather:
        info["up"] = client.up()
    if "membership" in gather:
        info["membership"] = client.membership()
    if any(part in NEED_ERLANG_NAME for part in gather):
        erlang_name = own_name(client, host) or name
        info.update(_read_by_name(client, erlang_name, gather))
    if "javascript" in gather:
        info["javascript_engine"] = client.javascript_engine()
    if "databases" in gather:
        info["database_count"] = len(client.all_dbs())
    return info


def _product_info(welcome):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    product = release(welcome)
    return {
        "product": product["product"],
        "version": product["version"],
        "vendor": product["vendor"],
        "api_version": product["api"],
        "uuid": welcome.get("uuid"),
        "features": welcome.get("features", []),
    }


def _read_by_name(client, name, gather):
    # type: (Client, t.Optional[str], list[str]) -> dict[str, t.Any]
    """Return the name, and the parts below /_node/{name}/. Those are None if the name or that API is missing."""
    info = {"name": name}  # type: dict[str, t.Any]
    has_node_api = NODE_API.applies_to(client.api())
    if "maintenance" in gather:
        info["maintenance"] = None
        if has_node_api and name:
            info["maintenance"] = read_flags(client, name)
    if "replication" in gather:
        info["internal_replication_jobs"] = None
        if has_node_api and name:
            info["internal_replication_jobs"] = client.system(name)["internal_replication_jobs"]
    return info
