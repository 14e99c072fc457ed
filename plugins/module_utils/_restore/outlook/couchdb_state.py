# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads CouchDB's admins from its ini files. outlook.py describes the result.

The users in _users and each database's _security are in the vendor's data files, and so are not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from ..._couchdb.api.api import api_version
from ..._couchdb.config import ini
from ..._host.paths import list_dir, os_path
from .logins import ADMINISTRATOR, digest, stored_password

try:
    from typing import Any, Dict, List  # noqa: F401 (read by type comments)

    from .server_files import ServerFiles  # noqa: F401
except ImportError:  # Python 2.7 on the node has no typing
    pass

LOGIN_SECTIONS = ("chttpd", "couch_httpd_auth")
LOGIN_KEYS = ("require_valid_user", "require_valid_user_except_for_up")


def read(files):
    # type: (ServerFiles) -> Dict[str, Any]
    """Return the server's state. A missing file counts as empty."""
    paths = ini_files(files)
    texts = [files.text(path) for path in paths]
    version = api_version({"version": files.manifest["version"]})
    configured = ini.effective(texts, version)

    passwords = {key: value for (section, key), value in configured.items() if section == "admins"}
    user = files.variables.get("COUCHDB_USER")
    if files.is_container and user and files.variables.get("COUCHDB_PASSWORD"):
        passwords.setdefault(user, files.variables["COUCHDB_PASSWORD"])  # as the image's entry point does

    logins = {}
    for admin, password in passwords.items():
        name = 'admin "{0}"'.format(admin)
        logins[name] = {"name": name, "secret": stored_password(password), "rights": [ADMINISTRATOR]}
    for (section, key), value in configured.items():
        if section == "jwt_keys":
            name = ini.label((section, key))
            logins[name] = {"name": name, "secret": digest(value), "rights": []}
    required = [configured.get((section, key)) for section in LOGIN_SECTIONS for key in LOGIN_KEYS]
    return {
        "product": "couchdb",
        "policies": [],
        "check_interval": None,
        "logins": logins,
        "checks_logins": bool(passwords),
        "requires_login": "true" in required,
        "recovery": {"file": _last_with_admins(paths, texts)},
    }


def ini_files(files):
    # type: (ServerFiles) -> List[str]
    """Return the ini files in the order of their precedence. Those that only a container has do not outlast it."""
    etc = files.layout.server_path(os_path(files.manifest["server"]["etc_dir"]))
    names = []
    for kind in ("default", "local"):
        names.append(kind + ".ini")
        directory = files.layout.host_path(os.path.join(etc, kind + ".d"))
        entries = set(list_dir(files.located(directory)))
        for mount in files.layout.mounts:
            if os.path.dirname(mount["target"]) == os.path.join(etc, kind + ".d"):
                entries.add(os.path.basename(mount["target"]))
        names += [os.path.join(kind + ".d", entry) for entry in sorted(entries) if entry.endswith(".ini")]
    paths = [files.layout.host_path(os.path.join(etc, name)) for name in names]
    paths = [path for path in paths if files.layout.is_mounted(path)]
    # The backup lists those that -couch_ini names in other places.
    listed = [os_path(path) for path in files.manifest["configuration"]]
    return paths + [path for path in listed if path.endswith(".ini") and path not in paths]


def _last_with_admins(paths, texts):
    # type: (List[str], List[str]) -> str
    """Return the last file that names an admin, or "" if none does."""
    for path, text in reversed(list(zip(paths, texts))):
        if any(line.key and line.section == "admins" for line in ini.scan(text)):
            return path
    return ""
