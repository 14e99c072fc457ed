# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries a data node of the target in the way that the verification queries a server on its own node."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib

from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.client import HttpClient
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_data.api import Api
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb_transfer.nodes import FORM, SERVER, rejected

try:
    from typing import Any, Dict, Iterator  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class NodeApi(Api):
    """A target that takes files has version 1.5 or later."""

    def __init__(self, server):  # pylint: disable=super-init-not-called
        # type: (Dict[str, Any]) -> None
        self._server = server
        self._timeout = server["timeout"]
        self.version = [1, 5]

    def _response(self, form):
        # type: (str) -> Iterator[bytes]
        client = HttpClient(self._server, SERVER)
        with contextlib.closing(client), client.stream("POST", "/query", form.encode("ascii"), FORM) as response:
            if response.status in (401, 403):
                raise rejected(client.url, response.reason)
            for chunk in iter(lambda: response.read(1 << 16), b""):  # pylint: disable=unknown-option-value,use-yield-from
                yield chunk
