# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What node_service and node_swap need for CouchDB, Cloudant Local and their load balancers. See selection.py."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401


def observer_of(product):
    # type: (str) -> t.Any
    if product == "haproxy":
        from ..._haproxy.observer import HaproxyObserver

        return HaproxyObserver
    from ..._couchdb.observe.observer import CloudantObserver, CouchdbObserver

    return CloudantObserver if product == "cloudant" else CouchdbObserver


def swap_hooks(parameters):
    # type: (dict[str, t.Any]) -> t.Any
    """Return the hooks of a single CouchDB."""
    from ..._couchdb.node.swap_hooks import SingleNodeHooks

    return SingleNodeHooks(parameters["couchdb"])
