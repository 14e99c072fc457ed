# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Changes InfluxDB's senders through the API of a temporary server, where no setting can hold them.

Each stays visible, with a mark from senders.py. A file is replaced only if its copy has the changes and the same logins.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json

from ansible.module_utils.common.text.converters import to_bytes

from ..._errors import FleetError, name_list
from ..._influxdb.api.query import FORM, encode_form, parse_series, quote
from ..._influxdb.formats import meta_file
from ..outlook import temporary_server
from ..outlook.influxdb_state import metadata_file
from . import senders

try:
    from typing import Any, Callable, Dict, List, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass


def disarm(data, due, launcher):
    # type: (Dict[str, str], List[senders.Sender], Any) -> None
    """Change some senders of a stopped server. data: its parts. Raises FleetError. This can be repeated."""
    if "bolt" in data:
        _disarm_2x(data, due, launcher)
    else:
        _disarm_1x(metadata_file(data), due, launcher)


def _disarm_1x(path, due, launcher):
    # type: (str, List[senders.Sender], Any) -> None
    server = temporary_server.Server(launcher)
    with server:
        copy = server.take(path)
        with server.serving() as send:
            for sender in due:
                _redirect(sender, send)
        _require_disarmed(due, senders.subscriptions(copy))
        _require_same(meta_file.password_digests(path), meta_file.password_digests(copy))
        temporary_server.put_back(copy, path)


def _redirect(subscription, send):
    # type: (senders.Sender, Callable[..., Any]) -> None
    """Create a subscription again with a destination that leads nowhere. InfluxQL cannot alter one."""
    stored = subscription.stored
    subject = u"SUBSCRIPTION {0} ON {1}.{2}".format(*[quote(stored[key]) for key in ("name", "database", "policy")])
    creation = u"CREATE {0} DESTINATIONS {1} '{2}'".format(subject, stored["mode"], senders.HELD_DESTINATION)
    for statement in (u"DROP " + subject, creation):
        response = send("POST", "/query", body=encode_form({"q": statement}), headers=FORM)
        _require_accepted(subscription, response)
        list(parse_series([to_bytes(response.text)], "The change of a subscription"))  # raises the statement's error


def _disarm_2x(data, due, launcher):
    # type: (Dict[str, str], List[senders.Sender], Any) -> None
    has_replications = any(sender.kind == senders.REPLICATION for sender in due)
    server = temporary_server.Server2(launcher)
    with server:
        bolt = server.take(data["bolt"])
        sqlite = server.take_sqlite(data["sqlite"]) if has_replications else ""
        with server.serving() as send:
            for sender in due:
                path, change = _change_of(sender)
                _require_accepted(
                    sender, send("PATCH", path, body=to_bytes(json.dumps(change)), headers=server.headers)
                )
        _require_disarmed(due, senders.in_bolt(bolt) + senders.replications(sqlite))
        _require_same(temporary_server.logins_of_2x(data["bolt"]), temporary_server.logins_of_2x(bolt))
        temporary_server.put_back(bolt, data["bolt"])
        if has_replications:
            temporary_server.put_back(sqlite, data["sqlite"])


def _change_of(sender):
    # type: (senders.Sender) -> Tuple[str, Dict[str, Any]]
    """Return the path and the body of the request that disarms a sender of 2.x."""
    stored = sender.stored
    if sender.kind == senders.REPLICATION:
        return "/api/v2/remotes/" + stored["id"], {"remoteURL": senders.HELD_SCHEME + stored["remote_url"]}
    if sender.kind == senders.SCRAPER:  # the server replaces the whole record
        return "/api/v2/scrapers/" + stored["id"], dict(stored, url=senders.HELD_SCHEME + stored.get("url", ""))
    description = senders.HELD_DESCRIPTION + stored.get("description", "")
    return "/api/v2/tasks/" + stored["id"], {"status": "inactive", "description": description}


def _require_accepted(sender, response):
    # type: (senders.Sender, Any) -> None
    if response.status != 200:  # the response can quote a URL
        raise FleetError(
            "The temporary server refused to change the {0}: status {1}".format(sender.name, response.status)
        )


def _require_disarmed(due, found):
    # type: (List[senders.Sender], List[senders.Sender]) -> None
    disarmed = {sender.name for sender in found if sender.is_disarmed}
    missing = {sender.name for sender in due} - disarmed
    if missing:
        raise FleetError("The temporary server has not stored the change of the " + name_list(sorted(missing)))


def _require_same(logins, copied_logins):
    # type: (Any, Any) -> None
    if logins != copied_logins:
        raise FleetError("The temporary server has changed the logins")
