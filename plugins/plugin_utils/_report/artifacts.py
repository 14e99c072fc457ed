# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Packs a job's plan and report for set_stats, and reads them back.

AWX passes artifacts to later jobs as extra variables, which Ansible templates. Plans and reports contain names from
the user's data, so they travel as compressed JSON in Base64.
"""

from __future__ import annotations

import base64
import hashlib
import json
import zlib
from collections.abc import Sequence
from typing import Any

from ...module_utils import _limits
from ...module_utils._errors import FleetError
from .records import Report

PREFIX = "fleet_artifact_"
_NAME_DIGITS = 12


def job_name(path: str, direction: str, hosts: Sequence[str]) -> str:
    """Return an artifact's variable name: the same for the plan job and the upgrade job of the same hosts."""
    identity = json.dumps([path, direction, sorted(hosts)])
    return PREFIX + hashlib.sha256(identity.encode()).hexdigest()[:_NAME_DIGITS]


def artifact(report: Report, plan: Any) -> dict[str, Any]:
    """Return the artifact of a job."""
    # The verdict stays readable, so it must not look like a template.
    verdict = report["verdict"].replace("{", "(").replace("}", ")")
    return {
        "ok": report["ok"],
        "outcome": report["outcome"],
        "verdict": verdict,
        "plan": _pack(plan),
        "report": _pack(report),
    }


def _pack(value: Any) -> str:
    compressed = zlib.compress(json.dumps(value).encode())
    return base64.b64encode(compressed).decode()


def unpack(packed: Any, part: str) -> str:
    """Return the JSON text of an artifact's "plan" or "report"."""
    stream = zlib.decompressobj()
    try:
        compressed = base64.b64decode(packed[part])
        text = stream.decompress(compressed, _limits.DOCUMENT.maximum).decode()
    except (KeyError, TypeError, ValueError, zlib.error) as error:
        raise FleetError(
            f"No job artifact holds a readable {part} for these hosts",
            f"the {PREFIX}* variable of an earlier job with the same playbook and hosts",
        ) from error
    if not stream.eof:
        raise FleetError(f"The {part} in a job artifact is truncated, or larger than {_limits.DOCUMENT.text}")
    return text
