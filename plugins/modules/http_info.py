#!/usr/bin/python
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

DOCUMENTATION = r"""
module: http_info
short_description: (internal) Check that a URL responds with a 2xx status
version_added: 0.1.0
author:
  - dbfleet contributors (@dbfleet)
description:
  - Sends a GET request, follows redirects, and fails unless the status is 2xx.
  - Unlike M(ansible.builtin.uri), it falls back to SSH when it is delegated to a controller that cannot reach the URL.
requirements:
  - requests
extends_documentation_fragment:
  - dbfleet.upgrade.requests
  - dbfleet.upgrade.attributes.read_only
options:
  url:
    description: The HTTP or HTTPS URL.
    type: str
    required: true
  timeout:
    description: Seconds to wait for the connection, and for the response.
    type: int
    default: 30
"""

EXAMPLES = r"""
- name: Wait until the load balancer serves requests
  dbfleet.upgrade.http_info:
    url: http://lb1:5984/_up
  delegate_to: localhost
  register: health
  until: health.status == 200
"""

RETURN = r"""
status:
  description: The HTTP status, or -1 without a response.
  returned: always
  type: int
  sample: 200
"""

import re

from ..module_utils._errors import FleetError, run_module
from ..module_utils._http import session
from ..module_utils._typing import Any, Dict  # noqa: F401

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
    # type: (Dict[str, Any], bool) -> Dict[str, Any]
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


if __name__ == "__main__":
    run_module(execute, **SPEC)
