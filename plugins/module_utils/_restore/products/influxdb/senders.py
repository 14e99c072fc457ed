# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists what the metadata of an InfluxDB would send to others. Read-only.

A task counts as sending if it imports a package that is not known to be quiet, or gives a host to from() or to().
That decides only whether it is named: a drill holds every task. Of a URL, only the scheme, host and port are shown,
because its login, path and query can be secret.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

from ansible.module_utils.common.text.converters import to_native

from .... import _annotations as t  # noqa: F401
from ...._influxdb.formats import meta_file
from ...._influxdb.schedule.script import QUIET
from ...._influxdb.schedule.tasks import Task
from ...._influxdb.v2 import store
from ...._influxdb.v2.running_tasks import unfinished_runs
from ...variables import MARK
from .temporary_server import NOWHERE

SUBSCRIPTION = "subscription"
REPLICATION = "replication"
SCRAPER = "scraper"
TASK = "task"

HELD_SCHEME = MARK + "+"
"""Before the URL of a scraper or a remote. The server knows no such scheme, and so opens no connection."""
HELD_DESTINATION = NOWHERE + "/" + MARK
"""That of a subscription, for which the server accepts only a known scheme."""
HELD_DESCRIPTION = MARK + ": "
"""Before the description of a task that a drill has deactivated."""

_URL = re.compile(r"(?s)(?P<scheme>[\w+.-]+://)(?:[^/?#]*@)?(?P<host>[^/?#]*)(?P<rest>.*)")
_LOOPBACK = re.compile(r"\w+://(localhost|127\.[\d.]+|\[::1\])(:\d+)?$")
_COMMENT_OR_STRING = re.compile(r'(?s)//[^\n]*|("(?:[^"\\]|\\.)*")')
_IMPORT = re.compile(r'\bimport\s+(?:\w+\s+)?"([^"]+)"')
_REMOTE_CALL = re.compile(
    r"\b(?:from|to|wideTo|buckets|cardinality)\s*\((?:[^()]|\([^()]*\))*?(?<![.\w\"])host\s*[:,)]"
)
_QUOTED_URL = re.compile(r'"(https?://[^"]+)"')


class Sender(object):
    """A subscription, replication, scraper or task. stored: what the metadata has of it."""

    def __init__(self, kind, name, urls, stored):
        # type: (str, str, list[str], dict[str, t.Any]) -> None
        self.kind = kind
        self.name = name
        self.origins = sorted({origin(url) for url in urls} - {""})
        self.stored = stored
        self.is_disarmed = False
        """Whether a drill has changed it, so that it sends nothing whatever the settings are."""
        self.reaches_others = True
        self.unfinished_imports = None  # type: t.Any
        """The packages of a task with an unfinished run, which the next start resumes even with no-tasks."""

    def describe(self):
        # type: () -> str
        if not self.origins:
            return self.name
        return "{0} to {1}".format(self.name, ", ".join(self.origins))


def origin(url):
    # type: (str) -> str
    """Return the scheme, host and port of a URL, or "" if they cannot be told from a secret."""
    parts = _URL.match(url)
    if not parts or "@" in parts.group("rest"):  # that may be the end of a password with a slash
        return ""
    return str(parts.group("scheme").replace(HELD_SCHEME, "") + parts.group("host"))


def subscriptions(path):
    # type: (str) -> list[Sender]
    found = []
    for database in meta_file.load(path)["databases"]:
        for policy in database["retention_policies"]:
            for subscription in policy["subscriptions"]:
                stored = dict(subscription, database=database["name"], policy=policy["name"])
                words = [to_native(stored[key]) for key in ("name", "database", "policy")]
                name = 'subscription "{0}" on "{1}"."{2}"'.format(*words)
                urls = [to_native(url) for url in stored["destinations"] if url != HELD_DESTINATION]
                sender = Sender(SUBSCRIPTION, name, urls, stored)
                sender.is_disarmed = stored["destinations"] == [HELD_DESTINATION]
                found.append(sender)
    return found


def replications(path):
    # type: (str) -> list[Sender]
    """Return the replications in an SQLite file. Each has its remote as stored."""
    tables = store.tables(path)
    remotes = {row["id"]: row for row in tables.get("remotes", ())}
    found = []
    for row in tables.get("replications", ()):
        remote = remotes.get(row["remote_id"])
        if remote:
            sender = Sender(REPLICATION, store.name_of(REPLICATION, row["id"], row), [remote["remote_url"]], remote)
            sender.is_disarmed = remote["remote_url"].startswith(HELD_SCHEME)
            found.append(sender)
    return found


def in_bolt(path):
    # type: (str) -> list[Sender]
    """Return the scrapers, and the tasks that are active or that a drill has deactivated."""
    stored = store.Store(path, only=[store.SCRAPERS, store.TASKS])
    found = [_scraper(key, record) for key, record in stored.each(store.SCRAPERS)]
    unfinished = {task_id for task_id, _scheduled in unfinished_runs(path)}
    for key, record in stored.each(store.TASKS):
        is_inactive = record.get("status") == "inactive"
        if is_inactive and not record.get("description", "").startswith(HELD_DESCRIPTION):
            continue
        sender = _task(key, record, key in unfinished)
        sender.is_disarmed = is_inactive
        found.append(sender)
    return found


def _scraper(key, record):
    # type: (str, dict[str, t.Any]) -> Sender
    url = record.get("url", "")
    sender = Sender(SCRAPER, store.name_of(SCRAPER, key, record), [url], dict(record, id=key))
    sender.is_disarmed = url.startswith(HELD_SCHEME)
    sender.reaches_others = not _LOOPBACK.match(origin(url))  # the quick start lets a server scrape itself
    return sender


def _task(key, record, is_unfinished):
    # type: (str, dict[str, t.Any], bool) -> Sender
    code = _COMMENT_OR_STRING.sub(lambda match: match.group(1) or "", record.get("flux", ""))
    imports = set(_IMPORT.findall(code)) - QUIET
    sender = Sender(TASK, Task(key, record).name, _QUOTED_URL.findall(code), dict(record, id=key))
    sender.reaches_others = bool(imports or _REMOTE_CALL.search(code))
    if is_unfinished:
        sender.unfinished_imports = imports
    return sender
