# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The defaults of CouchDB's settings, with each change between versions. A name is "section/key".

A changed default is recorded here only, as a Change in the row of its setting. The versions are rules of
_version_rules/couchdb.py, and come from default.ini and the config:get calls of each version. Three files read this:

    observe/settings.py           completes the settings that a server reports, so that two servers can be compared
    config/defaults.py            adds what default.ini does not show, and says which requests a new default refuses
    cloudant_db/compatibility.py  warns in the preflight of an upgrade
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from ... import _annotations as t  # noqa: F401
from ..._version_rules import couchdb as rules
from ..._version_rules.table import Rule  # noqa: F401


class Change:
    """A new default, which holds in the versions to which a rule applies.

    warning: its effect, for the preflight of an upgrade that crosses the rule. Without one, the preflight is silent.
    refusal: the requests that the new value refuses, for the service comparison. A lower size limit needs none.
    """

    def __init__(self, rule, value, warning="", refusal=""):
        # type: (Rule, str, str, str) -> None
        self.rule = rule
        self.value = value
        self.warning = warning
        self.refusal = refusal


class Default:
    """A setting's default in the oldest versions, and its changes, oldest first.

    is_documented: False if default.ini does not show the change, because the older one has only an example or no key.
    """

    def __init__(self, name, original, changes=(), is_documented=True):
        # type: (str, str, t.Sequence[Change], bool) -> None
        self.name = name
        self.section, self.key = name.split("/")
        self.original = original
        self.changes = changes
        self.is_documented = is_documented

    def value_in(self, version):
        # type: (t.Sequence[int]) -> str
        """Return the default of a version."""
        for change in reversed(self.changes):
            if change.rule.applies_to(version):
                return change.value
        return self.original


UNLIMITED = "infinity"
ALL_DBS = "chttpd/admin_only_all_dbs"
UPGRADE_HASH = "chttpd_auth/upgrade_hash_on_auth"
CLAIMS = "jwt_auth/required_claims"
HANDLERS = "chttpd/authentication_handlers"
ERLANG_VIEWS = "native_query_servers/enable_erlang_query_server"

COMPARED = (
    Default(
        "couchdb/max_document_size",
        "4294967296",
        [Change(rules.SMALLER_DOCUMENTS, "8000000", warning="documents over 8 MB are rejected")],
    ),
    Default(
        "couchdb/max_attachment_size",
        UNLIMITED,
        [Change(rules.LIMITED_ATTACHMENTS, "1073741824", warning="attachments over 1 GiB are rejected")],
    ),
    Default("couchdb/max_document_id_length", UNLIMITED),
    Default("couchdb/max_partition_size", "10737418240"),
    Default(
        "couchdb/default_security",
        "admin_local",
        [
            Change(
                rules.ADMIN_ONLY_DATABASES,
                "admin_only",
                warning="new databases are accessible to administrators only",
                refusal="only administrators can use a new database",
            )
        ],
    ),
    Default(
        "couchdb/users_db_security_editable",
        "true",
        [
            Change(
                rules.LOCKED_USERS_SECURITY,
                "false",
                warning="_users/_security is read-only",
                refusal="_users/_security cannot be changed",
            )
        ],
    ),
    Default("couchdb/database_dir", ""),
    Default("cluster/n", "3"),
    Default("chttpd/max_http_request_size", "4294967296"),
    Default("chttpd/max_uri_length", UNLIMITED),
    Default("chttpd/enable_cors", "false"),
    Default("chttpd/allow_jsonp", "false"),
    Default("chttpd/secure_rewrites", "true"),
    Default(
        ALL_DBS,
        "false",
        [
            Change(
                rules.ADMIN_ONLY_ALL_DBS,
                "true",
                warning="/_all_dbs requires an administrator",
                refusal="only administrators can list databases",
            )
        ],
    ),
    Default("chttpd/require_valid_user", "false"),
    Default("chttpd/require_valid_user_except_for_up", "false"),
    Default(HANDLERS, "cookie, default"),
    Default("chttpd_auth/authentication_db", "_users"),
    Default("chttpd_auth/timeout", "600"),
    Default("chttpd_auth/allow_persistent_cookies", "true"),
    Default("chttpd_auth/cookie_domain", ""),
    Default("chttpd_auth/same_site", ""),
    Default("chttpd_auth/proxy_use_secret", "false"),
    Default("chttpd_auth/public_fields", ""),
    Default("chttpd_auth/users_db_public", "false"),
    Default("chttpd_auth/min_iterations", "1"),
    Default("chttpd_auth/max_iterations", "1000000000"),
    Default("chttpd_auth/iterations", "10", [Change(rules.STRONGER_HASHES, "600000")]),
    Default("chttpd_auth/pbkdf2_prf", "sha", [Change(rules.STRONGER_HASHES, "sha256")]),
    Default(
        UPGRADE_HASH,
        "false",
        [
            Change(rules.STRONGER_HASHES, "true"),
            Change(rules.HASH_UPGRADE_OFF, "false"),
            Change(rules.HASH_UPGRADE_ON_AGAIN, "true"),
        ],
    ),
    Default(
        "chttpd_auth_lockout/mode",
        "off",
        [
            Change(
                rules.LOGIN_LOCKOUT,
                "enforce",
                refusal="after five failed logins, the user gets 403 at that address for five minutes",
            )
        ],
        is_documented=False,
    ),
    Default(
        CLAIMS,
        "",
        [
            Change(
                rules.JWT_REQUIRES_EXPIRY,
                "exp",
                refusal="tokens without exp are rejected; CouchDB ignores an empty value, so set sig to accept them",
            )
        ],
        is_documented=False,
    ),
    Default("couch_peruser/enable", "false"),
    Default("mango/default_limit", "25"),
    Default(ERLANG_VIEWS, "false"),
    Default("query_server_config/reduce_limit", "true"),
    Default("query_server_config/query_limit", UNLIMITED),
    Default("query_server_config/partition_query_limit", UNLIMITED),
)
"""The settings that are compared between servers even if no ini file sets them."""

NOT_COMPARED = (
    Default("cluster/q", "8", [Change(rules.FEWER_SHARDS, "2", warning="new databases get 2 shards instead of 8")]),
)
"""Settings that only operators notice."""

DEFAULTS = COMPARED + NOT_COMPARED
BY_NAME = {default.name: default for default in DEFAULTS}

FORMER_SECTIONS = {"chttpd": ("httpd", "couch_httpd_auth"), "chttpd_auth": ("couch_httpd_auth",)}
"""Where most keys of a section were before 3.2, and where later versions still look for them."""
