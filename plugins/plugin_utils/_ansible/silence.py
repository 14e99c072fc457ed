# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Limits the total time that the collection's actions wait for a silent host to fleet_reconnect_timeout.

Keepalives end the first wait. But each retry, cleanup and later step would wait again, for SSH's connection timeout.
So a file adds these waits up for all workers. When another one does not fit, calls fail at once for as long again.
Any answer clears the record, even a refused connection, which costs no time. No running command is cut short.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from ansible.errors import AnsibleConnectionFailure

from .keepalive import SshSettings, digest
from .processes import temporary_directory

LONGEST_PAUSE = 16
"""A gap of up to these seconds between two attempts is the pause of a retry, and counts as waiting."""
DEFAULT_CONNECT_TIMEOUT = 10
TRANSFER_METHODS = 3
"""Ansible tries sftp, scp and a pipe, and each of them connects."""


class SilentHostError(AnsibleConnectionFailure):
    """The time to wait for a host is used up."""


class Waits(NamedTuple):
    seconds: float = 0
    ended_at: float = 0
    is_used_up: bool = False


def limit_waits(connection: Any, settings: SshSettings) -> None:
    """Send the commands and transfers of an SSH connection through a WaitLimit."""
    if connection.transport != "ssh":
        return
    if isinstance(connection.exec_command, partial):  # a step shares its connection with the actions that it calls
        return
    limit = WaitLimit(connection, settings.reconnect_timeout, settings.silence)
    connection.exec_command = partial(limit.command, connection.exec_command)
    connection.put_file = partial(limit.transfer, connection.put_file)
    connection.fetch_file = partial(limit.transfer, connection.fetch_file)


class WaitLimit:
    """Times the failed calls of one connection. In a loop over delegates, its host changes."""

    clock = staticmethod(time.monotonic)

    def __init__(self, connection: Any, timeout: int, silence: int) -> None:
        self._connection = connection
        self._timeout = timeout
        self._silence = silence
        self._is_in_call = False

    def command(self, run: Callable[..., Any], *args: Any, **kwargs: Any) -> Any:
        if self._is_in_call:  # a transfer through a pipe
            return run(*args, **kwargs)
        with self._counted(connections=1), self._patient_become():
            return run(*args, **kwargs)

    def transfer(self, run: Callable[..., Any], *args: Any, **kwargs: Any) -> Any:
        if self._read().seconds:
            self._connection.exec_command("true", sudoable=False)  # fails sooner than all transfer methods
        with self._counted(connections=TRANSFER_METHODS):
            return run(*args, **kwargs)

    @contextmanager
    def _counted(self, connections: int) -> Iterator[None]:
        """Refuse a call if the time is used up, and otherwise record how it ends."""
        if self._read().is_used_up:
            raise self._error()
        begun = self.clock()
        self._is_in_call = True
        try:
            yield
        except AnsibleConnectionFailure as error:
            waits = self._with_failure(begun, connections)
            with suppress(OSError):
                self._file().write_text(json.dumps(waits), encoding="ascii")
            if waits.is_used_up:
                raise self._error() from error
            raise
        finally:
            self._is_in_call = False
        self._file().unlink(missing_ok=True)

    def _with_failure(self, begun: float, connections: int) -> Waits:
        """Return the record after a call that has just failed."""
        now = self.clock()
        connect_timeout = self._connection.get_option("timeout")
        if now - begun < connect_timeout / 2:
            return Waits()
        # A longer call was at work before the host fell silent.
        seconds = min(now - begun, self._silence + connections * connect_timeout)
        earlier = self._read()
        if not earlier.seconds:  # the connection may only have been dropped, so one more attempt is always made
            return Waits(seconds, now)
        since_earlier = now - earlier.ended_at
        if since_earlier <= seconds + LONGEST_PAUSE:  # a retry, or another worker has waited at the same time
            total = earlier.seconds + since_earlier
        else:
            total = earlier.seconds + seconds
        return Waits(total, now, is_used_up=total + LONGEST_PAUSE + seconds > self._timeout)

    @contextmanager
    def _patient_become(self) -> Iterator[None]:
        """Let the keepalives decide about a host that stalls before sudo has answered.

        Ansible would give up after its connection timeout, and older versions count that as a failed task.
        """
        connection = self._connection
        if not connection.become or connection.get_option("timeout") != DEFAULT_CONNECT_TIMEOUT:
            yield
            return
        arguments = connection.get_option("ssh_args")
        connection.set_option("ssh_args", f"{arguments or ''} -o ConnectTimeout={DEFAULT_CONNECT_TIMEOUT}")
        connection.set_option("timeout", self._silence + 2 * DEFAULT_CONNECT_TIMEOUT)
        try:
            yield
        finally:
            connection.set_option("ssh_args", arguments)
            connection.set_option("timeout", DEFAULT_CONNECT_TIMEOUT)

    def _error(self) -> SilentHostError:
        host = self._connection.get_option("host")
        return SilentHostError(f"{host} did not respond to SSH within fleet_reconnect_timeout ({self._timeout} s)")

    def _file(self) -> Path:
        route = [str(self._connection.get_option(name)) for name in ("host", "port", "ssh_common_args")]
        return temporary_directory() / f"dbfleet-silence-{digest(route)}"

    def _read(self) -> Waits:
        try:
            waits = Waits(*json.loads(self._file().read_bytes()))
        except (OSError, ValueError):  # there is none, or another worker is writing it
            return Waits()
        if self.clock() - waits.ended_at > self._timeout:  # the host may be back, and have a lock to release
            return Waits()
        return waits
