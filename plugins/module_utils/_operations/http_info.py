# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks that a URL responds with a 2xx status, after redirects.

Unlike ansible.builtin.uri, it falls back to SSH when it is delegated to a controller that cannot reach the URL.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._http import session

NO_RESPONSE = -1  # the status of a request that got no response
SPEC = {
    "argument_spec": {
        "url": {"type": "str", "required": True},
        "validate_certs": {"type": "bool", "default": True},
        "ca_path": {"type": "path"},
        "timeout": {"type": "int", "default": 30},
    }
}


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Send one GET request without reading the body. Any status but 2xx is a failure."""
    url_without_login = re.sub(r"//[^/]*@", "//", params["url"])
    try:
        verify = session.verification(dict(params, ssl=True))
        is_probe = url_without_login == params["url"]
        with session.new_session(is_probe) as http, session.request_errors(url_without_login, "an HTTP server"):
            response = http.get(params["url"], verify=verify, timeout=params["timeout"], stream=True)
            response.close()
    except FleetError as error:
        error.facts["status"] = NO_RESPONSE
        raise

    status = response.status_code
    message = "{0} responded with status {1}".format(url_without_login, status)
    if not 200 <= status < 300:
        raise FleetError(message, status=status, reason="server")
    return {"changed": False, "status": status, "msg": message}
