# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Sorts the result of couchdb_compare for one database into problems and notes.

A problem is listed under the finding id that accepts it. LOSS is no such id: a missing database, document or revision,
different content, and different partitioning can never be accepted. What could not be compared is a problem under
verification-partial. A note is an observation that is not a loss.

Once applications use the new cluster, a change that was made only there since the verification is client activity, and
so a note. Who made it cannot be seen. Nothing is compared here, so content outside the module's sample is not seen.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import NamedTuple

from ....module_utils._couchdb.api.names import USERS
from ....module_utils._errors import error_in
from ....module_utils._text import plural
from ....module_utils._verdict import ACCEPT_PARTIAL
from ..._records import Facts
from .batch import OCCUPIED

# In place of a finding id, for differences that cannot be accepted:
LOSS = "loss"
LATE = "late"  # the old cluster changed during the run


class DocumentDifference(NamedTuple):
    id: str  # the finding id, or LOSS
    text: str  # follows the number of documents


DOCUMENTS = {
    "missing": DocumentDifference(LOSS, "not in the new cluster"),
    "revisions": DocumentDifference(LOSS, "with revisions that the new cluster lacks"),
    "extra": DocumentDifference(OCCUPIED, "only in the new cluster"),
    "newer": DocumentDifference(OCCUPIED, "updated or deleted in the new cluster"),
    "conflicts": DocumentDifference("document-conflicts", "with a new conflict that can hide the migrated revision"),
}
"""By the kind of difference, as couchdb_compare names it."""
REMEDIES = {
    LATE: "stop the client that still writes to the old cluster",
    LOSS: "delete a damaged database in the new cluster, so that the next run copies it again",
    OCCUPIED: "if the applications have switched, set cloudant_to_new_cluster_finish=true. If documents were purged in the old cluster,"
    " or their database was recreated, purge them or delete the database in the new cluster too",
    "document-conflicts": "resolve the conflicts in the new cluster",
    "views-differ": "enable the query server in the new cluster, or change the design document in the old one so that it works on both",
    "functions-differ": "use the same query server in the new cluster, or change the function in the old one so that it works on both",
    "security-differs": "align _security, which is not copied after the first verification (dbfleet.upgrade.couchdb_security does it)",
    "users-security": "set [couchdb] users_db_security_editable = true on the new nodes and align _users/_security",
    "properties-differ": "set the same limits on both sides. For more replicas, raise [cluster] n in the new cluster and delete the"
    " database there",
    "local-documents-differ": "align the _local documents",
}
SHOWN_ID_CHARACTERS = 80


class Assessment:
    """The problems of one database, as sentences by finding id, and its notes.

    result is None if the comparison was skipped. entry is the database's entry in the state file, from before this
    comparison. in_use says that applications may use the target, and merged that it may have documents of its own.
    """

    def __init__(self, name: str, result: Facts | None, entry: Facts, in_use: bool, merged: bool) -> None:
        self.problems: dict[str, list[str]] = {}
        self.notes: list[str] = []
        self._name = name
        self._entry = entry
        self._is_in_use = in_use
        self._is_merged = merged
        if result is None:
            self._add_problem(ACCEPT_PARTIAL, "skipped after too many other databases failed")
        elif result.get("failed"):
            id_ = LOSS if result.get("reason") == "not-found" else ACCEPT_PARTIAL
            self._add_problem(id_, error_in(result).problem)
        else:
            self._assess_documents(result)
            self._assess_properties(result["properties"])
            self._assess_layout(result.get("layout", {}))
            self._assess_security(result)
            self._assess_local_documents(result)
            self._assess_views(result["views"] or {})
            self._assess_functions(result.get("functions") or {})

    @property
    def _verified_mark(self) -> Facts:
        """The source's mark at the last verification, or {} if there was none."""
        return self._entry.get("marks", {}).get("source", {})

    def _add_problem(self, id_: str, text: str) -> None:
        self.problems.setdefault(id_, []).append(f"{self._name}: {text}")

    def _add_note(self, text: str) -> None:
        self.notes.append(f"{self._name}: {text}")

    def _add_divergence(self, id_: str, text: str, is_source_unchanged: bool) -> None:
        """Add a difference in metadata. It is only a note if a client of the new cluster can have caused it."""
        # An accepted difference was there at the verification, and must still be accepted.
        was_accepted = id_ in self._entry.get("accepted", {})
        if self._is_in_use and is_source_unchanged and not was_accepted:
            self._add_note(text)
        else:
            self._add_problem(id_, text)

    def _assess_documents(self, result: Facts) -> None:
        purges = result["marks"]["source"]["purges"]
        was_purged = bool(self._verified_mark) and self._verified_mark["purges"] != purges
        if was_purged:
            self._add_note("documents were purged in the old cluster, and purges do not replicate")
        for kind in DOCUMENTS:
            self._assess_older_documents(result, kind)
            self._assess_recent_documents(result, kind, was_purged)
        rehashed = result.get("rehashed")
        if rehashed and rehashed["documents"]:
            users = f"{plural(rehashed['documents'], 'user')} ({_ids(rehashed['first'])})"
            self._add_note(f"a login to the new cluster upgraded the password hash of {users}")
        if result["moving"]:
            text = "written to during the comparison"
            if self._is_merged or self._is_in_use:
                self._add_note(text)
            else:
                self._add_problem(OCCUPIED, text)
        if different := result["sample"]["different"]:
            self._add_problem(LOSS, f"different content under the same revision ({_ids(different)})")

    def _assess_older_documents(self, result: Facts, kind: str) -> None:
        """Add the differing documents of one kind, except those that were written to the target recently."""
        count = result["differences"][kind] - result["recent"].get(kind, 0)
        if not count:
            return
        difference = DOCUMENTS[kind]
        text = f"{plural(count, 'document')} {difference.text} ({_ids(result['examples'][kind])})"
        if self._is_merged and difference.id == OCCUPIED:
            self._add_note(text)
        else:
            self._add_problem(difference.id, text)

    def _assess_recent_documents(self, result: Facts, kind: str, was_purged: bool) -> None:
        """Add the differing documents of one kind that were written to the target since the verification."""
        count = result["recent"].get(kind, 0)
        if not count:
            return
        difference = DOCUMENTS[kind]
        examples = _ids(result["examples"]["recent_" + kind])
        text = f"{plural(count, 'document')} {difference.text} since the verification ({examples})"
        # These are normally the clients' writes. But a late write to the old cluster also causes a recent conflict,
        # or a recent extra if it is purged after its copy.
        fits_late_write = kind == "conflicts" or (was_purged and kind == "extra")
        if self._entry.get("written") and fits_late_write:
            self._add_problem(difference.id, text)
        else:
            self._add_note(text)

    def _assess_properties(self, properties: Facts) -> None:
        for name, values in properties.items():
            text = f"{name} {_on_both_sides(values)}"
            if name == "partitioned":  # a database cannot be converted
                self._add_problem(LOSS, text)
            else:
                verified_value = self._verified_mark.get("properties", {}).get(name)
                self._add_divergence("properties-differ", text, is_source_unchanged=verified_value == values["source"])

    def _assess_layout(self, layout: Facts) -> None:
        """Add different numbers of shards (q) and replicas (n), which clients do not see."""
        if "q" in layout:
            self._add_note(f"the number of shards {_on_both_sides(layout['q'])}")
        replicas = layout.get("n")
        if not replicas:
            return
        text = f"the number of replicas {_on_both_sides(replicas)}"
        # Only replicas that the new cluster could hold, and does not, are a loss of safety.
        if replicas["target"] < min(replicas["source"], replicas["members"]):
            self._add_divergence("properties-differ", text, is_source_unchanged=True)
        else:
            self._add_note(text)

    def _assess_security(self, result: Facts) -> None:
        if not result["security"]:
            return
        id_ = "users-security" if self._name == USERS else "security-differs"
        is_source_unchanged = self._verified_mark.get("security") == result["marks"]["source"]["security"]
        self._add_divergence(id_, f"_security {_on_both_sides(result['security'])}", is_source_unchanged)

    def _assess_local_documents(self, result: Facts) -> None:
        local = result["local"]
        if not local:  # the source cannot list them
            return
        missing_or_different = [*local["first"], *local["different"]]
        if missing_or_different:
            text = f"missing or different in the new cluster: {_ids(missing_or_different)}"
            is_source_unchanged = self._verified_mark.get("local") == result["marks"]["source"]["local"]
            self._add_divergence("local-documents-differ", text, is_source_unchanged)
        if local["extra"]:
            self._add_note(f"only in the new cluster: {_ids(local['extra'])}")

    def _assess_views(self, views: Facts) -> None:
        for name, text in views.get("different", {}).items():
            self._add_problem("views-differ", f"in the new cluster, {name} {text}")
        for name, text in views.get("skipped", {}).items():
            self._add_problem(ACCEPT_PARTIAL, f"{name} ({text})")
        for name, text in views.get("broken", {}).items():
            self._add_note(f"{name} already fails in the old cluster ({text})")

    def _assess_functions(self, functions: Facts) -> None:
        for name, text in functions.get("different", {}).items():
            self._add_problem("functions-differ", f"in the new cluster, {name} {text}")
        for name, text in functions.get("skipped", {}).items():
            self._add_problem(ACCEPT_PARTIAL, f"{name} ({text})")
        for name, text in functions.get("untested", {}).items():
            self._add_note(f"{name} was not run in the old cluster ({text})")


def _on_both_sides(values: Facts) -> str:
    return f"is {json.dumps(values['source'])} in the old cluster and {json.dumps(values['target'])} in the new one"


def _ids(document_ids: Sequence[str]) -> str:
    return ", ".join(_shortened(document_id) for document_id in document_ids)


def _shortened(document_id: str) -> str:
    if len(document_id) <= SHOWN_ID_CHARACTERS:
        return document_id
    return document_id[:SHOWN_ID_CHARACTERS] + "..."
