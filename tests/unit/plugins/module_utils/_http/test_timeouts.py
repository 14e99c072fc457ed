# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Both HTTP clients tell a timeout from a closed port, on real sockets of this machine."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import contextlib
import socket
import threading

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import session
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.client import StdlibSession
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http.connection import Unreachable

TIMEOUT = 0.2
PARAMS = {"validate_certs": True, "ca_path": None, "timeout": TIMEOUT}


def with_stdlib(url):
    StdlibSession(PARAMS, "a server").request("GET", url)


def with_requests(url):
    with session.request_errors(url, "a server"):
        session.new_session().get(url, timeout=TIMEOUT)


def begin_response(listener):
    with contextlib.closing(listener.accept()[0]) as connection:
        connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{")
        while connection.recv(4096):
            pass


@pytest.mark.parametrize("get", [with_stdlib] if session.IMPORT_ERROR else [with_stdlib, with_requests])
@pytest.mark.parametrize("server, has_timed_out", [("closed", False), ("silent", True), ("stalls in the body", True)])
def test_the_error_says_whether_the_request_has_timed_out(get, server, has_timed_out):
    with contextlib.closing(socket.socket()) as listener:
        listener.bind(("127.0.0.1", 0))
        url = "http://127.0.0.1:{0}".format(listener.getsockname()[1])
        if server != "closed":
            listener.listen(1)
        if server == "stalls in the body":
            responder = threading.Thread(target=begin_response, args=(listener,))
            responder.daemon = True
            responder.start()
        with pytest.raises(Unreachable) as caught:
            get(url)
    assert (caught.value.url, caught.value.has_timed_out) == (url, has_timed_out)
