# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore says about the files that a backup lacks, that others have added to it, or that have expired."""

from __future__ import annotations

import posixpath
import shlex

from ..._node.checks import finding
from ..._records import Finding
from ..._report.formatting import names, timestamp
from .scope import Restore


def expected(node: Restore) -> list[Finding]:
    files = node.found.get("files", {})
    findings = []
    if files.get("strays"):
        paths = [posixpath.normpath(f"{node.found['path']}/{path}") for path in files["strays"]]
        message = f"Files that are not part of the backup are not restored: {names(paths, total=files['stray_count'])}"
        findings.append(finding("restore-replaces", "warning", message, "nothing, if a NAS or its clients added them"))
    for file in files.get("missing", ()):
        message = f"{file['setting']} names {file['path']}, which is neither in the backup nor on this host"
        remedy = "put it there first, or the server may not start"
        findings.append(finding("restore-replaces", "warning", message, remedy, subjects=[file["path"]]))
    for membership in files.get("missing_groups", ()):
        message = f"{membership['user']} reads files through the group {membership['group']}, which this host lacks"
        remedy = (
            "if a package provides that group, install it first."
            " Otherwise the restore creates the group, but does not give it directories that exist already"
        )
        findings.append(finding("restore-replaces", "warning", message, remedy, subjects=[membership["group"]]))
    for user in files.get("missing_users", ()):
        message = f"The data belongs to the user {user}, which this host lacks and the package does not create"
        remedy = f"create it, as with useradd --system --user-group {shlex.quote(user)}"
        findings.append(finding("user-missing", "error", message, remedy))
    for certificate in files.get("expired", ()):
        message = f"The restored server's certificate {certificate['path']} expired at {timestamp(certificate['time'])}"
        remedy = "put a valid certificate and its key in place first. The restore keeps them"
        findings.append(finding("certificate-expired", "blocker", message, remedy, subjects=[certificate["path"]]))
    if unread := files.get("unread_certificates"):
        message = f"Could not check whether the restored server's certificate has expired: {names(unread)}"
        findings.append(finding("certificate-unchecked", "blocker", message, "install openssl there", subjects=unread))
    return findings
