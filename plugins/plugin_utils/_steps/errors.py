# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Extracts a readable error from the result of a failed task."""

from __future__ import annotations

import re
from typing import Any

from ...module_utils._errors import FleetError, abridged, error_in, split_remedy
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
_REFUSED_PYTHON = re.compile(
    r"(?:Ansible requires|ansible-core requires a minimum of) Python.* Current version: (?P<version>[\d.]+)"
)
"""Ansible's own check, on a Python that can still compile its wrapper."""
_NON_ZERO = ("non-zero return code", "The command exited with a non-zero return code")
"""The messages of a failed command, in older and newer versions of ansible-core."""
_ECHOED_COMMAND = re.compile(r"\++ |.*: line \d+: `")
"""A line in which a shell repeats a command, with set -x or after a syntax error. A command may hold a secret."""
_USE_ANOTHER_PYTHON = (
    "What to do: set ansible_python_interpreter to a supported Python."
    " For 2.7, 3.6 or 3.7, use ansible-core 2.16, and for 3.8, ansible-core 2.19"
)


def reason(result: Facts) -> str:
    """Return the error of a failed task as one sentence. That of a loop is the error of its first failed item."""
    result = _first_failure(result)
    message = _message(result)
    message = _BAD_TEMPLATE.sub("a value is not a valid template. Mark a password with braces as !unsafe", message)
    if not message or message.startswith((*CRASHED, *_NON_ZERO)):
        message = _error_in_output(result) or message
    if not message:
        message = "no reason was given"
    if refused := _REFUSED_PYTHON.search(message):
        message = f"The node's Python {refused['version']} is too old for this ansible-core. {_USE_ANOTHER_PYTHON}"
    if _NO_PYTHON.fullmatch(message):
        first_line = message.splitlines()[0].rstrip(".")
        message = f"{first_line}. {_USE_ANOTHER_PYTHON}"
    if not message.endswith((".", "!", "?")):
        message += "."
    return message


def _first_failure(result: Facts) -> Facts:
    for item_result in result.get("results", ()):
        if item_result.get("failed"):
            return _first_failure(item_result)
    return result


def _message(result: Facts) -> str:
    return _WRAPPED.sub("", str(result.get("msg") or "").strip())


def variable_error(error: BaseException) -> str:
    """Return why Ansible cannot load or render a variable, without the lines of a file that it may quote."""
    first_line = str(error).strip().partition("\n")[0]
    return reason({"msg": first_line or repr(error)}).removesuffix(".")


def error_of(result: Facts) -> FleetError:
    """Return the error of a failed task, with its fields if it is one of this collection."""
    return error_in({**result, "msg": reason(result)})


def _error_in_output(result: Facts) -> str:
    """Return the cause that the output of a module or a command shows, which is usually its last line; or ""."""
    output = _first_output(result)
    if "module_stdout" in result and _OLD_PYTHON.search(f"{output}\n{result['module_stdout']}"):
        return f"The node's Python is too old for this ansible-core (SyntaxError). {_USE_ANOTHER_PYTHON}"
    return output.splitlines()[-1] if output else ""


def _first_output(result: Facts) -> str:
    """Return the first of a result's streams that is not blank, or ""."""
    for stream in ("module_stderr", "stderr", "exception", "stdout"):
        if output := str(result.get(stream) or "").strip():
            return output
    return ""


def hook_reason(result: Facts, hook: str, task: str, no_log: Any) -> str:
    """Return the error of a task in a user's hook."""
    # Ansible does not apply no_log to the result that a rescue section receives.
    if no_log or is_hidden(result):
        error = "the output is hidden by no_log."
    else:
        error = _command_failure(_first_failure(result)) or reason(result)
    return f"The {hook} hook failed at '{task}': {error}"


def _command_failure(result: Facts) -> str:
    """Return the exit code and the last line of stderr, or "" if the result is not that of a failed command."""
    if not result.get("rc") or not _message(result).startswith(_NON_ZERO):
        return ""
    failure = f"The command exited with code {result['rc']}"
    stderr = str(result.get("stderr") or "")
    lines = [line.strip() for line in stderr.splitlines() if line.strip() and not _ECHOED_COMMAND.match(line)]
    if lines:
        failure += f": {abridged(lines[-1])}"
    return f"{failure.removesuffix('.')}."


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
        error = error_of(result)
        super().__init__(error.problem, error.expected, error.remedy)
        self.facts = dict(result)


def require_success(result: Facts) -> None:
    """Raise ModuleError if a module has failed."""
    if result.get("failed"):
        raise ModuleError(result)
