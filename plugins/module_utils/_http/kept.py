# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Many requests to one server, over a connection that is kept: plain makes a new one for each."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import contextlib
import ssl

try:
    from http.client import HTTPException
    from urllib.parse import urlsplit
except ImportError:  # Python 2.7
    from httplib import HTTPException  # type: ignore[import-not-found, no-redef]
    from urlparse import urlsplit  # type: ignore[import-not-found, no-redef]

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import connection, plain

try:
    from typing import Any, Dict, Iterator, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


class Kept(object):
    """server: who is expected there. Proxies of the environment are not used."""

    def __init__(self, params, server):
        # type: (Dict[str, Any], str) -> None
        self.url = connection.base_url(params)
        self._server = server
        self._headers = {}  # type: Dict[str, str]
        if params["username"]:
            login = to_bytes(params["username"]) + b":" + to_bytes(params["password"] or "")
            self._headers["Authorization"] = "Basic " + to_native(base64.b64encode(login))
        try:
            self._http = plain.connect(params, urlsplit(self.url))
        except EnvironmentError as error:
            raise FleetError(
                "No certificate can be verified: {0}".format(error),
                "authorities to trust",
                "set ca_path to the PEM file of the authority that signed it",
                reason="tls",
            )

    def send(self, method, path, data=None, headers=None):
        # type: (str, str, Optional[bytes], Optional[Dict[str, str]]) -> plain.Reply
        """Raises for no status of HTTP. After a failure, the next request makes a new connection."""
        with self.stream(method, path, data, headers) as response:
            return plain.Reply(response.status, to_native(response.read(), errors="surrogate_or_replace"), response)

    @contextlib.contextmanager
    def stream(self, method, path, data=None, headers=None):
        # type: (str, str, Optional[bytes], Optional[Dict[str, str]]) -> Iterator[Any]
        """Yield the unread response. Read it to its end, or call close()."""
        try:
            self._http.request(method, path, data, dict(self._headers, **(headers or {})))
            yield self._http.getresponse()
        except ssl.SSLError as error:
            self.close()
            raise connection.untrusted(self.url, str(error))
        except (EnvironmentError, HTTPException) as error:
            self.close()
            raise connection.unreachable(self.url, str(error) or type(error).__name__, self._server)

    def close(self):
        # type: () -> None
        self._http.close()
