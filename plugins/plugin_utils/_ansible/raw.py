# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Separates the result of a raw command from the rest of its session.

Login and logout scripts, sudo and PAM print into the same streams as the command, and can replace its exit status.
A terminal also merges stderr into stdout, and changes line ends. So the command runs in a frame, which prints its
stdout, exit status and stderr between random marks. The result is the same with and without a terminal.

It cannot tell the command's output from that of a background process which writes to the session at the same time.
"""

from __future__ import annotations

import re
import secrets

from ...module_utils._errors import FleetError
from .._records import Result

SCRIPT = (
    "printf '%s-begin\\n' {mark}; "
    "{{ errors=$( ( {command} ) 2>&1 >&3 3>&- ); }} 3>&1; "
    'printf \'%s-status %s %s%s-end\\n\' {mark} "$?" "${{errors}}" {mark}'
)
"""No mark is in it as a whole, because sudo and ssh may repeat the command. With sudo -i or -s, a shell would expand a
variable without braces too early, and drop a line break."""
SSH_NOTICE = re.compile(r"debug\d+: |OpenSSH_|(Shared c|C)onnection to \S+ closed\.")
SHOWN_LINES = 8
SHOWN_WIDTH = 200


class NoResultError(FleetError):
    """A session has ended without the result of its command, as when the login or sudo is refused."""


class Frame:
    """One run of a command: script is what to run, and result_in() reads the response."""

    def __init__(self, command: str) -> None:
        self._mark = f"dbfleet-{secrets.token_hex(6)}"
        self.script = SCRIPT.format(mark=self._mark, command=command)

    def result_in(self, session: Result) -> Result:
        """Return the command's rc, stdout and stderr, given those of its session. Raises NoResultError."""
        _login, begin, rest = session["stdout"].partition(f"{self._mark}-begin")
        if not begin:
            raise NoResultError(f"The login or become did not run the command: {_cause(session)}")
        parts = re.match(
            rf"(?P<newline>\r*\n)(?P<stdout>.*){self._mark}-status (?P<rc>\d+) (?P<stderr>.*){self._mark}-end",
            rest,
            re.DOTALL,
        )
        if not parts:  # the output may hold a secret
            raise NoResultError(f"The session ended before the command did, with exit code {session['rc']}")
        return {
            "rc": int(parts["rc"]),
            "stdout": parts["stdout"].replace(parts["newline"], "\n"),
            "stderr": parts["stderr"].replace(parts["newline"], "\n"),
        }


def _cause(session: Result) -> str:
    """Return the last lines of each stream of a session. Any of them may be the cause, among banners and warnings."""
    shown = []
    for stream in ("stdout", "stderr"):
        lines = [line.strip() for line in session[stream].splitlines()]
        messages = [line[:SHOWN_WIDTH] for line in lines if line and not SSH_NOTICE.match(line)]
        shown += messages[-SHOWN_LINES:]
    if shown:
        return "; ".join(shown)
    # Ansible drops the refusal of sudo, because it repeats the command and so the mark of a success.
    return f"exit code {session['rc']} without a message, as when sudo does not allow the user to run a shell"
