# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the preflight checks of a migration share."""

from __future__ import annotations

from collections.abc import Sequence

from ....module_utils._couchdb.api.api import api_version
from ....module_utils._errors import name_list
from ..._node.checks import finding
from ..._records import Facts, Finding, Severity
from ..._versions import Release


def findings_naming(
    id_: str, severity: Severity, names: Sequence[str], message: str, remedy: str, kind: str = ""
) -> list[Finding]:
    """Return one finding whose message ends with the names, or none if there are no names."""
    if not names:
        return []
    return [finding(id_, severity, f"{message}: {name_list(list(names))}", remedy, subjects=names, kind=kind)]


def api_release(info: Facts) -> Release:
    """Return the version of the CouchDB API in a result of couchdb_info. Cloudant Local 1.1.0 has (2, 0, 0)."""
    return api_version({"version": info["api_version"]})


def settings_of(info: Facts) -> Facts:
    """Return the settings in a result of couchdb_info by SECTION/KEY, or {} if the cluster does not expose them."""
    return info["settings"] or {}
