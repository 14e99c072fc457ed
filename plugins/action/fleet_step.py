# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements fleet_step, which is documented in plugins/modules/fleet_step.py.

Ansible sets no facts of a failed task, but a rollback depends on those that a step had set until then. They are
therefore returned under PENDING, with an id, and the first step of the rescue section sets them. The id becomes a fact
too, so that later steps do not set them again. They are lost with the connection, and with delegate_facts.
"""

from __future__ import annotations

import gc
import time
import traceback
import uuid
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure, AnsibleError

from ..module_utils._errors import FleetError
from ..plugin_utils._ansible import compatibility, console
from ..plugin_utils._ansible.action import Base
from ..plugin_utils._ansible.follower import HEARTBEAT
from ..plugin_utils._ansible.heartbeat import WORKER
from ..plugin_utils._ansible.invocation import entry_point
from ..plugin_utils._ansible.results import PENDING
from ..plugin_utils._batches import resumable
from ..plugin_utils._batches.replay import TaskResult
from ..plugin_utils._engine.role import ROLES
from ..plugin_utils._engine.steps.change import queue_unwritten_start
from ..plugin_utils._engine.steps.rounds import is_at_risk, open_round
from ..plugin_utils._engine.usage import entry_point_error
from ..plugin_utils._node.fleet import Fleet, ProductScope
from ..plugin_utils._operations.registry import ACTIONS
from ..plugin_utils._records import Facts, Result
from ..plugin_utils._steps.host import Host, plain
from ..plugin_utils._steps.scope import Scope
from ..plugin_utils._steps.trace import TracingExecutor, origin

RARELY_CALLED = (
    "couchdb_compare",
    "couchdb_replication",
    "couchdb_views",
    "influxdb_cluster_rebalance",
    "influxdb_compare",
    "influxdb_transfer",
)
"""The actions that most runs do not need."""

# ansible-playbook imports this action before it forks. Otherwise each worker would compile the actions that its step
# calls.
for _file in Path(__file__).parent.glob("[a-z]*.py"):
    if _file.stem not in RARELY_CALLED:
        import_module(f"ansible_collections.dbfleet.upgrade.plugins.action.{_file.stem}")
resumable.preload()
# A worker's garbage collector would visit all of that, and so copy the memory that it shares with ansible-playbook.
gc.freeze()

ALLOCATIONS_PER_COLLECTION = 100_000
"""For a worker. Ansible parses all files of a module, and the garbage collector would visit each tree many times."""
FAILURE_ID = "__fleet_failed_step"
"""The fact that identifies the last failed step whose facts were set."""


def _steps_by_name() -> dict[str, tuple[Any, Any]]:
    """Return the scope and the function of each step, by ROLE.FUNCTION."""
    steps = {}
    for role in ROLES:
        for step in role.steps:
            steps[f"{role.name}.{step.__name__}"] = (role.scope, step)
    return steps


STEPS = _steps_by_name()


class ActionModule(Base):
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Result:
        """Run the step, and return its result with its facts."""
        missing = compatibility.missing_names(self)
        if missing:
            raise AnsibleActionFail(compatibility.refusal(f"it lacks {', '.join(missing)}"))
        gc.set_threshold(ALLOCATIONS_PER_COLLECTION)
        super().run(tmp, task_vars)
        _validation, arguments = self.validate_argument_spec({"step": {"type": "str", "required": True}})
        name = arguments["step"]
        if name not in STEPS:
            raise AnsibleActionFail(f"There is no step {name}.")
        _scope, step = STEPS[name]

        variables = dict(task_vars or {})
        executor = TracingExecutor(self, variables, ACTIONS, step)
        host = Host(variables, executor.renderer(), executor, self.task.check_mode)
        done = resumable.run(self.task.name, variables, lambda: self._perform(name, host, executor, task_vars or {}))
        if done.result.get("failed"):
            return done.result
        return executor.publish(done.result, done.facts)

    def _perform(self, name: str, host: Host, executor: TracingExecutor, task_vars: dict[str, Any]) -> TaskResult:
        """Run the step, which may happen in a background process."""
        self._set_facts_of_failed_step(host, task_vars)
        misuse = entry_point_error(*entry_point(self.task), Fleet(host))
        if misuse:
            if self.task.no_log:  # which hides the result
                console.show(misuse)
            return TaskResult({"msg": misuse, "failed": True})

        result = {**self._run_with_heartbeat(name, host, executor), **executor.result}
        own_facts = host.facts
        if self.task.delegate_facts:
            own_facts = {}
        if result.get("failed"):
            result[PENDING] = {**own_facts, FAILURE_ID: uuid.uuid4().hex}
        if not resumable.applies(task_vars):
            return TaskResult(result, host.facts)
        replaced = {fact: task_vars[fact] for fact in own_facts if fact in task_vars}
        replaced[FAILURE_ID] = task_vars.get(FAILURE_ID)
        return TaskResult(plain(result), host.facts, plain(replaced), is_at_risk(Fleet(host)))

    def _set_facts_of_failed_step(self, host: Host, variables: dict[str, Any]) -> None:
        """Set the facts that the last failed step has left pending, unless an earlier step has done so."""
        failed_result = variables.get("ansible_failed_result") or {}
        pending = failed_result.get(PENDING)
        if not pending:
            return
        are_set = pending[FAILURE_ID] == variables.get(FAILURE_ID)
        if not are_set and not self.task.delegate_facts:
            host.set(**pending)

    def _run_with_heartbeat(self, name: str, host: Host, executor: TracingExecutor) -> Result:
        """Run a step, show the elapsed time while it is silent, and close the executor."""
        if STEPS[name][1] is open_round:  # the steps that it waits for show their own time
            return _run_step(name, host, executor)
        label = f"{host.name}  {self.task.name or name}"
        try:
            # A little later than the heartbeat of an action that the step calls, which says more.
            with WORKER.every(HEARTBEAT + 0.5, time.monotonic(), lambda text: console.show(f"{label}: {text}")):
                return _run_step(name, host, executor)
        except AnsibleConnectionFailure as error:
            if self.task.delegate_to or not self.task.ignore_unreachable:
                raise
            return {"msg": str(error), "failed": True}  # otherwise the next step would run without this one's facts
        finally:
            executor.close()


def _call_with_queue(step: Callable[[Any], Facts | None], scope: Scope) -> Result:
    """Call a step, and run any calls that are still queued when it ends."""
    if isinstance(scope, ProductScope):  # the engine's own steps also run while a node is set aside
        queue_unwritten_start(scope.fleet)
    try:
        result = step(scope)
    except AnsibleConnectionFailure:
        raise
    except Exception:
        scope.host.flush()  # the error of a queued call came first, and so takes the place of the step's own
        raise
    scope.host.flush()
    return dict(result or {})


def _run_step(name: str, host: Host, executor: TracingExecutor) -> Result:
    """Call a step, and return its result. Any error but a lost connection becomes a failed result."""
    scope, step = STEPS[name]
    try:
        return _call_with_queue(step, scope(host))
    except AnsibleConnectionFailure:
        raise
    except Exception as error:  # A rollback depends on the facts that the step has set so far.
        executor.show_traceback(error)
        if isinstance(error, FleetError):
            if acceptable := error.facts.get("acceptable"):
                Fleet(host).acceptable += acceptable
            return {**error.fields(), **error.facts, "failed": True}
        if isinstance(error, AnsibleError):
            return {"msg": str(error), "failed": True}
        message = f"Internal error in {name}: {error!r} at {origin(error)}. -vvv shows the traceback"
        return {"msg": message, "exception": traceback.format_exc(), "failed": True}
