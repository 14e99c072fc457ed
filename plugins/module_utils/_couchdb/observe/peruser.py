# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the deleted users at which couch_peruser crashes after a start (apache/couchdb issue 6086).

Each start replays all changes of the users. Without delete_dbs, a deleted user is removed from the _security of their
database. If that is gone, the replay crashes and begins again, so new users get no database.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t
from ..._errors import FleetError, name_list, problem_of
from ..._evidence import finding, unknown
from ..._host.store import native
from ..api.api import url_path

Settings = t.Dict[t.Tuple[str, str], str]

FINDING = "peruser-stalls"
USER_PREFIX = "org.couchdb.user:"
PAGE = 10000
LISTED = 50


def findings(client, settings):
    # type: (t.Any, Settings) -> list[dict[str, t.Any]]
    """Return a blocker that names the users, given the settings of the next start."""
    if settings.get(("couch_peruser", "enable")) != "true" or settings.get(("couch_peruser", "delete_dbs")) == "true":
        return []
    try:
        missing = _missing_databases(client, settings)
    except FleetError as error:
        remedy = "fix the cause and run again, or add {0} to fleet_accept".format(FINDING)
        return [
            dict(
                unknown(FINDING, "whether couch_peruser works after a restart", problem_of(error), remedy, subjects=[])
            )
        ]
    if not missing:
        return []
    users = ['"{0}" ({1})'.format(user, database) for user, database in sorted(missing.items())]
    message = (
        "After a restart, new users get no database, because couch_peruser crashes at deleted users"
        " whose database is gone: {0}".format(name_list(users, LISTED))
    )
    remedy = "create these databases again with PUT /DATABASE?q=1 and leave them empty, or add {0} to fleet_accept"
    return [finding(FINDING, "blocker", message, remedy.format(FINDING), subjects=missing, kind="deleted-users")]


def _missing_databases(client, settings):
    # type: (t.Any, Settings) -> dict[str, str]
    """Return the database of each deleted user that has none."""
    # Unlike the logins, couch_peruser does not read [chttpd_auth].
    users_database = settings.get(("couch_httpd_auth", "authentication_db"), "_users")
    prefix = settings.get(("couch_peruser", "database_prefix"), "userdb-")
    existing = set(native(client.all_dbs()))
    if users_database not in existing:
        return {}
    missing = {}
    for user in _deleted_users(client, users_database):
        # A byte below 16 has one digit (couch_peruser.erl, user_db_name).
        database = prefix + "".join("{0:x}".format(byte) for byte in bytearray(to_bytes(user)))
        if database not in existing:
            missing[user] = database
    return missing


def _deleted_users(client, database):
    # type: (t.Any, str) -> t.Iterator[str]
    since = "0"
    while True:
        query = "?limit={0}&seq_interval={0}&since={1}".format(PAGE, since)
        page = native(client.request("GET", url_path(database, "_changes") + query))
        for change in page["results"]:
            if change.get("deleted") and change["id"].startswith(USER_PREFIX):
                yield change["id"][len(USER_PREFIX) :]
        if len(page["results"]) < PAGE:
            return
        since = page["last_seq"]
