# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The known differences between versions of CouchDB 3."""

from __future__ import annotations

from dbfleet_real.differential.pairs import COUCHDB_3_2_TO_3_3, COUCHDB_3_3_TO_3_5
from dbfleet_real.differential.verdict import harmless, row, still_refused

TO_3_3, TO_3_5 = [COUCHDB_3_2_TO_3_3], [COUCHDB_3_3_TO_3_5]
BOTH = TO_3_3 + TO_3_5
ERRORS = ["error: *", "status *"]
VIEWS = "/shop/_design/app/_view"

ROWS = [
    row("/_dbs_info", TO_3_3, ["POST /_dbs_info"], ["now fails", "status 200 to 401"]),
    row("versions-format", TO_3_3, ["GET /_node/_local/_versions"], ["drops /erlang_version", "adds *"]),
    row("proxy-roles", TO_3_3, ["login: proxy with spaces between roles"], ["now succeeds", "status 403 to 200"]),
    row(
        "replicate-anonymous",
        TO_3_5,
        ["replicate: once", "replicate: with *"],
        ["now fails", "status 200 to 401", "stores less"],
    ),
    row(
        "[jwt_auth] required_claims",
        TO_3_5,
        ["login: JWT without expiry", "login: expired JWT"],
        ["now fails", "status 200 to 40*"],
    ),
    row("[chttpd_auth_lockout] mode", TO_3_5, ["login: after wrong passwords"], ["now fails", "status 200 to 403"]),
    row("changes-pending", TO_3_5, ["GET /shop/_changes?filter=_design"], ["changes /pending"]),
    row(
        "keys-filtered",
        TO_3_5,
        ["POST /shop/_design_docs with keys", "POST /shop/_local_docs with keys"],
        ["drops /rows/#"],
    ),
    row(
        "ids-not-strings",
        TO_3_5,
        [
            f"GET /shop/_all_docs?{options}"
            for options in ("key=1", "key=null", "endkey=1", "endkey={}", "startkey={}&descending=true")
        ],
        ["drops /rows/#", "changes /offset"],
    ),
    row(
        "explain-format",
        TO_3_5,
        ["find: explain"],
        ["changes /fields", "changes /opts/fields", "changes /opts/r", "adds *"],
    ),
    row(
        "attachment-digest",
        TO_3_5,
        ["create: attachment with a wrong digest"],
        ["now succeeds", "status 500 to 201", "stores more"],
    ),
    row("metrics-renamed", TO_3_5, ["GET /_node/_local/_stats", "GET /_node/_local/_prometheus"], ["drops *"]),
]

HARMLESS = [
    harmless("It reports the new version.", BOTH, ["GET /"], ["changes /version", "changes /git_sha"]),
    harmless("The same error. ref is a digest of the server's stack trace.", BOTH, ["*"], ["error: changes /ref"]),
    harmless(
        "The same status and error, with the reason in other words.",
        BOTH,
        ["*"],
        ["error: changes /reason", "error: adds /ref"],
        when=still_refused,
    ),
    harmless(
        "Further members, which clients find by name.",
        TO_3_5,
        ["GET /_node/_local/_s*", "GET /_node/_local/_prometheus"],
        ["adds *"],
    ),
    harmless(
        "The events are the same. Only the text after the last one differs.",
        BOTH,
        ["GET /shop/_changes?feed=eventsource*"],
        ["changes /"],
    ),
    harmless(
        "The old version returned a negative number.",
        TO_3_5,
        ["GET /shop/_changes?descending=true&limit=2"],
        ["changes /pending"],
    ),
    harmless(
        "The old version returned null, where a view query returns a number.",
        TO_3_5,
        ["POST /shop/_all_docs/queries"],
        ["changes /results/#/offset"],
    ),
    harmless(
        "The server removes checkpoints of its own indexes.", TO_3_5, ["GET /shop/_local_docs"], ["drops /rows/#"]
    ),
    harmless(
        "The old version did not know the request, or limited it. The new one serves it to those who may.",
        TO_3_5,
        [
            "GET /shop/_purged_infos",
            "GET /shop/conflict?r=x",
            f'GET {VIEWS}/sum?keys=[["fruit","apple"]]',
            f"POST {VIEWS}/sum with one key",
            "GET /_node/_local/_smoosh/status",
            "selector: beginsWith",
            "update: purge over 100 documents",
        ],
        ["now succeeds", "status * to 20*"],
    ),
    harmless(
        "The request fails on both, for the same cause or for an earlier one.",
        TO_3_5,
        ["GET /shop/_design/app/_search/absent?q=a", "POST /_search_analyze", "setting: not a string", "replicate: *"],
        ERRORS,
        when=still_refused,
    ),
    harmless(
        "The login is refused on both. The new version fails while it checks the missing token.",
        TO_3_5,
        ["login: proxy without a token"],
        ERRORS,
        when=still_refused,
    ),
    harmless(
        "3.2 did not know the request. 3.3 serves it to administrators.",
        TO_3_3,
        ["GET /_dbs_info?limit=1"],
        ["now succeeds", *ERRORS],
    ),
    harmless("Further members, which clients find by name.", TO_3_3, ["GET /shop/_design/app/_info"], ["adds *"]),
    harmless(
        "The order of revisions is not defined.",
        TO_3_3,
        ["POST /shop/_bulk_get*", "POST /shop/_revs_diff"],
        ["reorders *"],
    ),
    harmless(
        "The same error, with the reason in other words.",
        TO_3_3,
        ["POST /shop/_bulk_get with invalid entries"],
        ["changes */error/reason"],
    ),
    harmless(
        "Replicators compare it with the value in GET /DB, which changes in the same way.",
        TO_3_3,
        ["POST /shop/_ensure_full_commit"],
        ["changes /instance_start_time"],
    ),
    harmless(
        "The cookie is empty on both, so it logs nobody in.",
        TO_3_3,
        ["login: session with a wrong password", "login: end of a session"],
        ["*header set-cookie"],
    ),
    harmless(
        "The request fails on both, and 3.3 says why.",
        TO_3_3,
        ["create: bulk, replicated without a revision"],
        ERRORS,
        when=still_refused,
    ),
]

ENTRIES = [*ROWS, *HARMLESS]
