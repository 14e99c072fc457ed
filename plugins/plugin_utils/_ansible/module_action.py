# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The action that runs a module with few round trips, which are most of a run's time on a slow link.

Without pipelining, Ansible sends a module by SFTP, makes it executable and runs it. Here it uses its transfer method
"piped" unless the user has chosen one, and omits the chmod: the file is only an argument of Python. Neither applies if
become leads to an unprivileged user, who needs Ansible's handling of permissions. An async task keeps its chmod.
"""

from __future__ import annotations

import shlex
from typing import Any

from ansible.errors import AnsibleConnectionFailure, AnsibleError
from ansible.plugins.action.normal import ActionModule as NormalAction

METHOD = "ssh_transfer_method"


class ModuleAction(NormalAction):
    def _transfer_data(self, remote_path: str, data: Any) -> Any:
        if not self._may_pipe(remote_path):
            return super()._transfer_data(remote_path, data)
        configured = self._connection.get_option(METHOD)
        self._connection.set_option(METHOD, "piped")
        try:
            return super()._transfer_data(remote_path, data)
        except AnsibleConnectionFailure:
            raise
        except AnsibleError:
            pass  # the other methods may work, or name the cause
        finally:
            self._connection.set_option(METHOD, configured)
        return super()._transfer_data(remote_path, data)

    def _may_pipe(self, remote_path: str) -> bool:
        if self._connection.transport != "ssh" or self._is_become_unprivileged():
            return False
        if shlex.quote(remote_path) != remote_path:  # that method does not quote it
            return False
        return self._connection.get_option(METHOD) in ("smart", None)

    def _fixup_perms2(self, remote_paths: Any, remote_user: str | None = None, execute: bool = True) -> Any:
        if self._is_become_unprivileged() or self._task.async_val:
            return super()._fixup_perms2(remote_paths, remote_user, execute)
        return remote_paths
