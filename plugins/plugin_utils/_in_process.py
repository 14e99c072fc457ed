# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Modules that ask servers, run in the process of their task where Ansible would start another one on the controller for them.

An upgrade asks several times for every node, and the start of a module takes longer than its question.
"""

from __future__ import annotations

import platform
import sys
import time
from types import ModuleType, SimpleNamespace
from typing import Any, ClassVar

from ansible.errors import AnsibleActionFail
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.plugins.action import ActionBase
from ansible.plugins.action.normal import ActionModule as NormalAction
from ansible.utils.display import Display

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError, without_secrets
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._follower import driven

Answer = dict[str, Any]

QUIET = 4.0
"""Seconds for which nothing is said after a line of progress."""


class AskingAction(NormalAction):
    """Runs one module, as Ansible does it wherever the module is to run elsewhere, as another user or otherwise than at once."""

    module: ModuleType
    """A module with SPEC, the arguments of AnsibleModule, and answer(params, check_mode)."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Answer:
        if not is_possible(self, task_vars or {}):
            answer: Answer = super().run(tmp, task_vars)
            return answer
        return execute(self.module, self._task.args, self._task.check_mode)


class TellingAction(NormalAction):
    """The same for a module that takes long. It shows how far it is, and ends when ansible-playbook was ended.

    Its answer(params, check_mode, tell) gives tell the progress every few seconds.
    """

    module: Any
    what: ClassVar[str]
    """What the module does, in a word."""

    def words(self, progress: Answer) -> str:
        """Return the progress, that of one database where there are several, as people see it."""
        raise NotImplementedError

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Answer:
        if not is_possible(self, task_vars or {}):
            answer: Answer = super().run(tmp, task_vars)
            return answer
        name = (task_vars or {}).get("inventory_hostname", "")
        said = [time.monotonic() - QUIET]

        def tell(progress: Answer) -> None:
            if not driven():
                raise AnsibleActionFail("ansible-playbook was ended")
            if time.monotonic() - said[0] >= QUIET:
                said[0] = time.monotonic()
                Display().display(f"{name}  {self.what}: {self._all_words(progress)}")

        telling: Any = SimpleNamespace(
            SPEC=self.module.SPEC, answer=lambda params, check_mode: self.module.answer(params, check_mode, tell)
        )
        return execute(telling, self._task.args, self._task.check_mode)

    def _all_words(self, progress: Answer) -> str:
        """Return the progress of several databases, with that of one among them."""
        if "databases_total" not in progress:
            database = self._task.args.get("database")
            return f"{database}, {self.words(progress)}" if database else self.words(progress)
        done = f"{progress['databases_done']}/{progress['databases_total']} databases"
        now = f"; {progress['database']}, {self.words(progress['progress'])}" if progress["progress"] else ""
        return done + now


def is_possible(action: ActionBase, task_vars: dict[str, Any]) -> bool:
    """Say whether the module of an action would run beside this process, as the same user and with the same Python."""
    task = action._task
    delegated = task_vars.get("ansible_delegated_vars", {}).get(task.delegate_to, task_vars)
    interpreter = action._templar.template(delegated.get("ansible_python_interpreter"))
    return (
        action._connection.transport == "local"
        and interpreter == sys.executable
        and not action._connection.become
        and not task.async_val
        and not any(task.environment or [])
        # Its libraries end a forked process that asks for the proxies.
        and platform.system() != "Darwin"
    )


def execute(module: ModuleType, arguments: dict[str, Any], check_mode: bool) -> Answer:
    """Return what the module would: a failure if it fails or the arguments are wrong, and secrets nowhere."""
    validation = ArgumentSpecValidator(**module.SPEC).validate(arguments)
    params = validation.validated_parameters
    if validation.error_messages:
        answer = failure("; ".join(validation.error_messages))
    else:
        try:
            answer = {"changed": False, **module.answer(params, check_mode)}
        except FleetError as error:
            answer = failure(str(error), **error.facts)
    return without_secrets(answer, params, validation._no_log_values)


def failure(message: str, **facts: Any) -> Answer:
    """Return the answer of a module that failed."""
    return {"failed": True, "changed": False, "msg": message, **facts}
