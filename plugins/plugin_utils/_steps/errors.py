# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Extracts a readable error from the result of a failed task."""

from __future__ import annotations

import re
from typing import Any

from ...module_utils._errors import FleetError, split_remedy
from .._ansible.results import is_hidden
from .._records import Facts, Finding

_WRAPPED = re.compile(r"^.*(?:Task failed: (?:Action failed: )?|The filter plugin '[^']*' failed: )", re.DOTALL)
"""The prefixes that ansible-core 2.19 and later add to an error."""
_BAD_TEMPLATE = re.compile(r"(?:template error while templating string|Syntax error in template): .*", re.DOTALL)
"""This error quotes the value, which may be a secret."""
CRASHED = ("MODULE FAILURE", "Module result deserialization failed")
"""The messages of a module that returned no result, before and from ansible-core 2.19."""
_OLD_PYTHON = re.compile(
    r'\A(?:(?!Traceback).)*File "(?:<stdin>|[^"]*AnsiballZ_\w+\.py)".*^SyntaxError: ', re.DOTALL | re.MULTILINE
)
"""Ansible's own wrapper cannot be compiled."""
_NO_PYTHON = re.compile(
    r"The module interpreter .* was not found\.?|The module failed to execute correctly, you probably need.*\n.*"
)
_USE_ANOTHER_PYTHON = (
    "What to do: set ansible_python_interpreter to a supported Python. For 2.7 or 3.6, use ansible-core 2.16"
)


def reason(result: Facts) -> str:
    """Return the error of a failed task as one sentence."""
    for item in result.get("results", ()):
        if item.get("failed"):
            return reason(item)
    message = _WRAPPED.sub("", str(result.get("msg") or "").strip())
    message = _BAD_TEMPLATE.sub("a value is not a valid template. Mark a password with braces as !unsafe", message)
    if message.startswith((*CRASHED, "non-zero return code")) or not message:
        streams = ("module_stderr", "stderr", "exception", "stdout")
        errors = next((text for name in streams if (text := str(result.get(name) or "").strip())), "")
        message = errors.splitlines()[-1] if errors else message or "no reason was given"
        if "module_stdout" in result and _OLD_PYTHON.search(f"{errors}\n{result['module_stdout']}"):
            message = f"The node's Python is too old for this ansible-core (SyntaxError). {_USE_ANOTHER_PYTHON}"
    if _NO_PYTHON.fullmatch(message):
        message = f"{message.splitlines()[0].rstrip('.')}. {_USE_ANOTHER_PYTHON}"
    return message if message.endswith((".", "!", "?")) else message + "."


def hook_reason(result: Facts, hook: str, task: str, no_log: Any) -> str:
    """Return the error of a user's task. Ansible does not apply no_log to the result that a rescue section receives."""
    hidden = no_log or is_hidden(result)
    return f"The {hook} hook failed at '{task}': {'the output is hidden by no_log.' if hidden else reason(result)}"


def inspection_finding(result: Facts, task: str = "") -> Finding:
    """Return the finding for a node that could not be inspected. The task is named if its result has no reason."""
    reason_id = result.get("reason")
    problem, remedy = split_remedy(reason(result))
    return {
        "id": str(reason_id or "detect-failed"),
        "severity": "error",
        "message": f"{problem}." if reason_id else f"{task}: {problem}.",
        "remedy": remedy or "Fix this error and run again",
    }


class ModuleError(FleetError):
    """The failure of a module that a step called. The step's task fails with the module's result."""

    def __init__(self, result: Facts) -> None:
        super().__init__(reason(result))
        self.facts = dict(result)
