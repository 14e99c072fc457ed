# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""CouchDB. Its jobs, the users in _users and each _security are in the vendor's data files, and so are not seen here."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import binascii
import contextlib
import os
import re

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t  # noqa: F401
from ..._couchdb.api.api import api_version
from ..._couchdb.backup import header
from ..._couchdb.backup.losses import SHARD, SHARD_MAP
from ..._couchdb.config import config, ini, shared_settings
from ..._errors import FleetError
from ..._host import files as host_files
from ..._host.paths import os_path, path_text
from ..._version_rules.couchdb import SCHEDULER
from .. import logins
from ..record import Record  # noqa: F401
from ..records import Identity, Login, ServerState  # noqa: F401
from ..server_files import ServerFiles  # noqa: F401
from ..variables import VariablePlace  # noqa: F401
from . import couchdb_files
from .product import Hold, Product

DEBCONF_QUESTION = "couchdb/mode"
SEARCH_UNITS = ("couchdb-nouveau.service", "clouseau.service")
LOGIN_SECTIONS = ("chttpd", "couch_httpd_auth")
LOGIN_KEYS = ("require_valid_user", "require_valid_user_except_for_up")

TEN_YEARS = str(10 * 365 * 86400)
MARK = ("dbfleet", "drill")
HOLD = {
    ("replicator", "max_jobs"): "0",
    ("replicator", "cluster_start_period"): TEN_YEARS,
    ("replicator", "cluster_quiet_period"): TEN_YEARS,
    MARK: "true",
}
"""max_jobs = 0 starts no job. But the replicator still logs in to the source of a filtered job, and fetches the filter to
compute the job's id (couch_replicator_ids.erl). So it is also told to wait for years before it reads any _replicator
database (couch_replicator_clustering.erl; since 3.4, couch_replicator_doc_processor.erl)."""
NOUVEAU = ("nouveau", "enable")
"""A copy would write to the original's indexes there, and delete them with a database (nouveau_api.erl)."""
OWN_NOUVEAU = re.compile(r"\w+://(localhost|127\.[\d.]+|\[::1\])([:/]|$)")


class CouchDB(Product):
    records = ("maintenance_copies.json", "maintenance_views.jsonl")
    login_kind = "admin"

    def identity(self):
        # type: () -> t.Optional[Identity]
        directory = self.data["database"]
        shards = {}
        try:
            for parent, _directories, names in os.walk(os.path.join(directory, "shards")):
                for name in names:
                    shard = os.path.relpath(os.path.join(parent, name), directory)
                    match = SHARD.match(shard)
                    if match and not match.group("database").startswith("_"):  # an empty server creates _users
                        shards[shard] = _uuid(os.path.join(directory, shard), needs_updates=True)
            server = _uuid(os.path.join(directory, SHARD_MAP), needs_updates=False)
        except (FleetError, EnvironmentError):
            return None
        return {"server": server, "shards": shards, "expiry": {}}

    def answers(self):
        # type: () -> dict[str, str]
        reply = self.node.run_command(["debconf-communicate"], data="GET {0}\n".format(DEBCONF_QUESTION))
        code, _space, mode = reply.out.strip().partition(" ")
        if code != "0":
            return {}
        return {DEBCONF_QUESTION: mode}

    @contextlib.contextmanager
    def installing(self, answers):
        # type: (dict[str, str]) -> t.Iterator[None]
        """In any mode but none, the Debian package's scripts insist on answers, and create databases."""
        self._answer({DEBCONF_QUESTION: "none"})
        try:
            yield
        finally:
            self._answer(answers)

    def _answer(self, answers):
        # type: (dict[str, str]) -> None
        for question, value in answers.items():
            self.node.run_command(["debconf-set-selections"], data="couchdb {0} select {1}\n".format(question, value))

    def configure_service(self, note):
        # type: (t.Callable[[str], None]) -> None
        """Remove the links to nothing that CouchDB takes for ini files, such as an editor's lock in the backup."""
        if self.is_in_container:  # where a link may lead somewhere
            return
        for directory in self.manifest["configuration"]:
            for path in config.dangling_ini_links(os_path(directory)):
                host_files.remove_file(path)
                note("{0} was not restored: CouchDB does not start with that dangling link".format(path_text(path)))
        self.restart_companions(note)

    def restart_companions(self, note):
        # type: (t.Callable[[str], None]) -> None
        """Restart the search services that run here. Their open indexes may have moved aside with the data."""
        if self.is_in_container or not self.manifest["server"].get("has_search"):
            return
        for unit in SEARCH_UNITS:
            if self.node.run_command(["systemctl", "is-active", "--quiet", unit]).rc:
                continue
            if self.node.run_command(["systemctl", "restart", unit]).rc:
                note("{0} could not be restarted: see systemctl status {0}".format(unit))
            else:
                note("{0} was restarted".format(unit))

    def end_changes(self, record):
        # type: (dict[str, t.Any]) -> list[dict[str, t.Any]]
        record["open"].pop("cloudant_db", None)
        return []

    def read_state(self, files):
        # type: (ServerFiles) -> ServerState
        configured = couchdb_files.settings(files)
        passwords = {key: value for (section, key), value in configured.items() if section == "admins"}
        user = files.variables.get("COUCHDB_USER")
        if files.is_container and user and files.variables.get("COUCHDB_PASSWORD"):
            passwords.setdefault(user, files.variables["COUCHDB_PASSWORD"])  # as the image's entry point does

        found = {}  # type: dict[str, Login]
        for admin, password in passwords.items():
            logins.add(
                found, logins.label(self.login_kind, admin), logins.stored_password(password), [logins.ADMINISTRATOR]
            )
        for (section, key), value in configured.items():
            if section == "jwt_keys":
                logins.add(found, ini.label((section, key)), logins.digest(value))
        required = {configured.get((section, key), "false") for section in LOGIN_SECTIONS for key in LOGIN_KEYS}
        if required - {"true", "false"}:
            raise FleetError(
                "require_valid_user is neither true nor false, in lower case and without quotes or a comment after #"
            )
        return {
            "product": "couchdb",
            "policies": [],
            "check_interval": None,
            "logins": found,
            "checks_logins": bool(passwords),
            "requires_login": "true" in required,
        }

    def hold(self, files, place):
        # type: (ServerFiles, t.Optional[VariablePlace]) -> Hold
        return _Hold(files)


def _uuid(path, needs_updates):
    # type: (str, bool) -> str
    found = header.read(path) if os.path.exists(path) else None
    if not found or (needs_updates and not found.updates):
        return ""
    return str(to_native(binascii.hexlify(found.uuid))) or "present"


class _Hold(Hold):
    """Puts HOLD into the last ini file, and disables a Nouveau on another machine."""

    def __init__(self, files):
        # type: (ServerFiles) -> None
        self._files = files
        self._settings = couchdb_files.settings(files)
        self._editable = [path for path in couchdb_files.ini_files(files) if files.is_replaced(path)]
        self._wanted = dict(HOLD)
        if self._has_nothing_to_hold():
            self._wanted = {}
        url = self._settings.get(("nouveau", "url"), "http://127.0.0.1")
        if self._settings.get(NOUVEAU) == "true" and not OWN_NOUVEAU.match(url):
            self._wanted[NOUVEAU] = "false"

    def named(self):
        # type: () -> list[str]
        if NOUVEAU in self._wanted:
            return ["the search service Nouveau"]
        return []

    def is_marked(self):
        # type: () -> bool
        return MARK in self._settings

    def gaps(self):
        # type: () -> list[str]
        return [ini.label(name) for name, value in sorted(self._wanted.items()) if self._settings.get(name) != value]

    def _has_nothing_to_hold(self):
        # type: () -> bool
        """Return whether a server whose settings cannot be changed is known to have no job."""
        known = self._files.manifest["server"].get("replications")
        if self._editable or not known:
            return False
        return not (known["job_count"] or known.get("internal_count") or known["own_ids"])

    def require_possible(self):
        # type: () -> None
        if not SCHEDULER.applies_to(api_version(self._files.manifest)):
            problem = "CouchDB before 2.1 has no setting that holds its replications"
            raise FleetError(problem, remedy="restore without a drill, on a host behind a firewall")
        if not self._editable and self.gaps():
            problem = "The backup has no mounted ini file, in which a drill could hold the replications"
            raise FleetError(problem, remedy="mount the original's etc/local.d, and take a new backup")

    def apply(self, record):
        # type: (Record) -> None
        shared_settings.write(self._editable[-1:], dict(self._wanted))
