# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compares the files of Cloudant Local with what its running server does, because not every version reports its settings.

That shows a new Erlang name or cookie, a directory without data, another address of the API, access without credentials,
and an administrator's password that the server has yet to hash. It does not show other settings.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os

from ... import _annotations as t  # noqa: F401
from ..._host.paths import list_dir
from ..._service import listeners, rule
from ..._service.observer import concealed, digest
from ..config import config, erlang, live_file
from ..config.ini import label

DATABASE_DIR = ("couchdb", "database_dir")
HASHED = ("-pbkdf2", "-hashed-")


def differences(now, saved, will_be_open, etc, pid):
    # type: (dict[str, t.Any], dict[tuple[str, str], str], dict[str, bool], str, int) -> list[rule.Difference]
    """Return how the next start would differ. saved: the files' settings. will_be_open: by request without credentials."""
    found = _erlang_differences(etc, pid) + _listener_differences(now, saved)
    for request, is_open in sorted(will_be_open.items()):
        if is_open and now.get("anonymous", {}).get(request) == rule.REFUSED:
            found.append(rule.Difference("anonymous", request, rule.REFUSED, rule.ALLOWED))
    for name in _unhashed(saved):
        found.append(rule.Difference("administrators", name, None, rule.ADMINISTRATOR))
    directory = saved.get(DATABASE_DIR, "")
    if os.path.isabs(directory) and not list_dir(directory):  # one that is in use has files
        found.append(rule.Difference("settings", label(DATABASE_DIR), "the one in use", directory))
    return found


def _erlang_differences(etc, pid):
    # type: (str, int) -> list[rule.Difference]
    running = erlang.settings(erlang.command_line(pid))
    configured = erlang.settings(erlang.next_arguments(live_file.read(os.path.join(etc, "vm.args")), {}))
    # A launcher may add or replace arguments, so only those that both have are compared.
    shared = set(running).intersection(configured)
    before, after = ({"settings": {name: side[name] for name in shared}} for side in (running, configured))
    return rule.differences(concealed(before), concealed(after))


def _listener_differences(now, saved):
    # type: (dict[str, t.Any], dict[tuple[str, str], str]) -> list[rule.Difference]
    address = saved.get(("chttpd", "bind_address"))
    port = saved.get(("chttpd", "port"))
    if not address or not port or "listeners" not in now:
        return []
    name = listeners.name_of("TCP", port)
    running = now["listeners"].get(name)
    address = "0.0.0.0" if address == "any" else address
    if running == address:
        return []
    return [rule.Difference("listeners", name, running, address)]


def _unhashed(saved):
    # type: (dict[tuple[str, str], str]) -> list[str]
    """Return the administrators whose password the next start hashes."""
    return sorted(
        key for (section, key), value in saved.items() if section == "admins" and not value.startswith(HASHED)
    )


def digests(saved):
    # type: (dict[tuple[str, str], str]) -> list[str]
    """Return the digests of an ini file's settings, without what the server and CAST write after a start.

    The first is for a sighting. If a password is yet to be hashed, it leaves out all passwords.
    """
    settings = {label(name): value for name, value in saved.items() if name[1] != config.FLAG}
    passwords = [label(name) for name in saved if name[0] == "admins"]
    without_passwords = digest(json.dumps(dict(settings, **dict.fromkeys(passwords, "")), sort_keys=True))
    if _unhashed(saved):
        return [without_passwords + ", unhashed"]
    return [digest(json.dumps(settings, sort_keys=True)), without_passwords + ", unhashed"]
