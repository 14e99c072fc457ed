# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The names of the standard library that Python 2.7 has in other modules than Python 3."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import sys

__all__ = [
    'BaseHTTPRequestHandler',
    'HTTPConnection',
    'HTTPException',
    'HTTPSConnection',
    'Queue',
    'ThreadingMixIn',
    'UnixStreamServer',
    'parse_qs',
    'quote',
    'quote_plus',
    'unquote',
    'unquote_plus',
    'urlencode',
    'urlsplit',
]

if sys.version_info[0] >= 3:
    from http.client import HTTPConnection, HTTPException, HTTPSConnection
    from http.server import BaseHTTPRequestHandler
    from queue import Queue
    from socketserver import ThreadingMixIn, UnixStreamServer
    from urllib.parse import parse_qs, quote, quote_plus, unquote, unquote_plus, urlencode, urlsplit
else:
    from urllib import quote, quote_plus, unquote, unquote_plus, urlencode

    from BaseHTTPServer import BaseHTTPRequestHandler
    from httplib import HTTPConnection, HTTPException, HTTPSConnection
    from Queue import Queue
    from SocketServer import ThreadingMixIn, UnixStreamServer
    from urlparse import parse_qs, urlsplit
