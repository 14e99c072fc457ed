# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Query one CouchDB or Cloudant Local node."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ..._haproxy.statistics import resolve
from ..api.client import release

try:
    from typing import Any, Callable, Dict, List, Optional  # noqa: F401 (read by type comments)

    from ..api.client import Client  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

# CouchDB reads the flag in the first, some of Cloudant's documentation sets it in the second.
SECTIONS = ("couchdb", "cloudant")
KEY = "maintenance_mode"

NODE_API = (2, 0)
"""The first version with /_node/{name}/. Cloudant Local has it from 1.1.0."""


def own_name(client, host, resolve=resolve):
    # type: (Client, str, Callable[[str], List[str]]) -> Optional[str]
    """Return the Erlang name that the node reports, or else that of the only member at this host."""
    name = client.node_name()
    if name is not None:
        return name
    members = client.membership()["all_nodes"]
    addresses = set([host.lower()] + resolve(host))
    own = (
        [member for member in members if addresses & set(_addresses(member, resolve))] if len(members) > 1 else members
    )
    return own[0] if len(own) == 1 else None


def _addresses(member, resolve):
    # type: (str, Callable[[str], List[str]]) -> List[str]
    host = member.partition("@")[2]
    return [host.lower()] + resolve(host)


def read_flags(client, name):
    # type: (Client, str) -> Dict[str, Optional[str]]
    """Return the key maintenance_mode in each section, None where it is not set."""
    return {section: client.config(name, section, KEY) for section in SECTIONS}


def read_node(client, host, gather, name=None):
    # type: (Client, str, List[str], Optional[str]) -> Dict[str, Any]
    """Return the result of cloudant_node_info. name is the fallback Erlang name."""
    welcome = client.welcome()
    found = _version(welcome)
    if "up" in gather:
        found["up"] = client.up()
    if "membership" in gather:
        found["membership"] = client.membership()
    if set(gather) & {"name", "maintenance", "replication"}:
        found.update(_of_name(client, own_name(client, host) or name, gather))
    if "javascript" in gather:
        found["javascript_engine"] = client.javascript_engine()
    if "databases" in gather:
        found["database_count"] = len(client.all_dbs())
    return found


def _version(welcome):
    # type: (Dict[str, Any]) -> Dict[str, Any]
    found = release(welcome)
    return {
        "product": found["product"],
        "version": found["version"],
        "vendor": found["vendor"],
        "api_version": found["api"],
        "uuid": welcome.get("uuid"),
        "features": welcome.get("features", []),
    }


def _of_name(client, name, gather):
    # type: (Client, Optional[str], List[str]) -> Dict[str, Any]
    """Read the parts that need the Erlang name."""
    found = {"name": name}  # type: Dict[str, Any]
    subject = name if client.api() >= NODE_API else None
    if "maintenance" in gather:
        found["maintenance"] = read_flags(client, subject) if subject else None
    if "replication" in gather:
        found["internal_replication_jobs"] = client.system(subject)["internal_replication_jobs"] if subject else None
    return found
