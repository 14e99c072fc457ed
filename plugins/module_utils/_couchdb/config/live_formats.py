# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ends the former formats in a running CouchDB, once their file is empty.

From 3.4, the deletion of a setting from the server's memory makes it read that one setting from its ini files again
(config.erl). So the operator's own value stays, and nothing is written. POST _config/_reload would also apply every other
edit of the files, and drop every setting that is only in memory.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ... import _annotations as t  # noqa: F401
from ..._errors import FleetError
from ..._version_rules.couchdb import REREADS_INI_FILES
from ..api.client import connect_locally
from . import config, ini, live_file
from .own_settings import FORMATS
from .ports import CLUSTERED_PORT, WILDCARDS

LOCAL = "_local"
REQUEST_SECONDS = 10
REHASH_AT_LOGIN = "upgrade_hash_on_auth"
"""It stays off until each member's next start. If all members begin to rewrite a user's document at once, they can
write different revisions, and that conflict locks the user out (couch_users_db.erl, chttpd_auth_cache.erl)."""


def connect(formats_file, login):
    # type: (str, dict[str, str]) -> t.Any
    """Return a client of the server that reads this file, which is in its default.d or local.d."""
    etc = os.path.dirname(os.path.dirname(formats_file))
    if not os.path.isfile(os.path.join(etc, "default.ini")):  # the login must not go to a guessed address
        raise FleetError("{0} does not have the server's configuration".format(etc))
    texts = [live_file.read(path) for path in config.ini_files(etc)]
    settings = ini.effective(texts, REREADS_INI_FILES.at)
    host = settings.get(("chttpd", "bind_address"))
    if not host or host in WILDCARDS:
        host = "127.0.0.1"
    params = {"host": host, "port": settings.get(("chttpd", "port"), CLUSTERED_PORT), "timeout": REQUEST_SECONDS}
    return connect_locally(dict(params, ssl=False, validate_certs=True, ca_path=None, **login))


def end(client):
    # type: (t.Any) -> bool
    """Let the server take these settings from its files. Return whether one has changed."""
    if not REREADS_INI_FILES.applies_to(client.api()):  # an earlier version has no other formats
        return False
    has_changed = False
    for (section, key), value in FORMATS:
        if key == REHASH_AT_LOGIN or client.config(LOCAL, section, key) != value:
            continue
        client.set_config(LOCAL, section, key, None, persist=False)
        if client.config(LOCAL, section, key) != value:
            has_changed = True
    return has_changed
