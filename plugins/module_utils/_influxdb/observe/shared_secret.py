# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds out whether a running InfluxDB 1.x has the shared-secret of its configuration, which it does not report.

The server gets a JSON Web Token that is signed with the configured secret and has no claims, so it can never log in.
The server checks the signature first, and its error shows how far it got (authenticate in services/httpd/handler.go).
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import base64
import contextlib
import hashlib
import hmac

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._http.connection import USER_AGENT
from ..._http.ready import Probe  # noqa: F401
from ..._service import rule
from ..._service.observer import conceal
from ..._stdlib import HTTPException

SETTING = "[http] shared-secret"
ERROR_LIMIT = 4096
# The server's errors
SAME_SECRET = "token expiration required"
OTHER_SECRET = "signature is invalid"
NO_SECRET = "bearer auth disabl"  # 1.7 misspells it as "disabld"


def differences(probe, configured, timeout):
    # type: (Probe, dict[str, str], int) -> list[rule.Difference]
    """Return the difference if the next start has another secret. Raises FleetError if that is unknown."""
    if SETTING not in configured:  # before 1.0
        return []
    secret = configured[SETTING]
    error = _error_for(probe, _token(secret), timeout)
    if SAME_SECRET in error:
        return []
    if OTHER_SECRET in error:
        return [rule.Difference("settings", SETTING, rule.SECRET + "in use", conceal(secret))]
    if not secret:  # and the server takes no tokens now either
        return []
    if NO_SECRET in error:
        return [rule.Difference("settings", SETTING, "", conceal(secret))]
    raise FleetError("The server's response to a token does not show whether it has the configured shared-secret")


def _token(secret):
    # type: (str) -> str
    signed = _encoded(b'{"alg":"HS256","typ":"JWT"}') + b"." + _encoded(b"{}")
    signature = hmac.new(to_bytes(secret), signed, hashlib.sha256).digest()
    return str(to_native(signed + b"." + _encoded(signature)))


def _encoded(data):
    # type: (bytes) -> bytes
    return base64.urlsafe_b64encode(data).rstrip(b"=")


def _error_for(probe, token, timeout):
    # type: (Probe, str, int) -> str
    headers = {"Authorization": "Bearer " + token, "Connection": "close", "User-Agent": USER_AGENT}
    try:
        with contextlib.closing(probe.connection(timeout)) as connection:
            connection.request("GET", "/query?q=SHOW+DATABASES", headers=headers)
            return str(to_native(connection.getresponse().read(ERROR_LIMIT)))
    except (EnvironmentError, HTTPException) as error:
        raise FleetError("{0} does not respond: {1}".format(probe.url, error))
