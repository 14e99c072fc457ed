# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements fleet_step, which is documented in plugins/modules/fleet_step.py."""

from __future__ import annotations

import gc
import time
import traceback
import uuid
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
from ..plugin_utils._engine.role import FLEET
from ..plugin_utils._engine.usage import entry_point_error
from ..plugin_utils._node.fleet import Fleet
from ..plugin_utils._products.registry import PRODUCTS, UTILITIES
from ..plugin_utils._records import Result
from ..plugin_utils._steps.host import Host
from ..plugin_utils._steps.trace import TracingExecutor, origin

# ansible-playbook imports this action before it forks. Otherwise each worker would compile the actions that its step calls.
for _file in Path(__file__).parent.glob("[a-z]*.py"):
    import_module(f"ansible_collections.dbfleet.upgrade.plugins.action.{_file.stem}")
# A worker's garbage collector would visit all of that, and so copy the memory that it shares with ansible-playbook.
gc.freeze()

STEPS = {
    f"{role.name}.{step.__name__}": (role.scope, step) for role in (FLEET, *PRODUCTS, *UTILITIES) for step in role.steps
}


class ActionModule(Base):
    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> Result:
        if missing := compatibility.missing_names(self):
            raise AnsibleActionFail(compatibility.refusal(f"it lacks {', '.join(missing)}"))
        super().run(tmp, task_vars)
        name = self.validate_argument_spec({"step": {"type": "str", "required": True}})[1]["step"]
        if name not in STEPS:
            raise AnsibleActionFail(f"There is no step {name}.")
        variables = dict(task_vars or {})
        executor = TracingExecutor(self, variables, STEPS[name][1])
        host = Host(variables, executor.renderer(), executor, self.task.check_mode)
        pending = (variables.get("ansible_failed_result") or {}).get(PENDING)
        if (
            pending
            and pending["__fleet_failed_step"] != variables.get("__fleet_failed_step")
            and not self.task.delegate_facts
        ):
            host.set(**pending)
        if misuse := entry_point_error(*entry_point(self.task), Fleet(host)):
            if self.task.no_log:
                console.show(misuse)
            return {"msg": misuse, "failed": True}
        label = f"{host.name}  {self.task.name or name}"
        try:
            # A little later than the heartbeat of an action that the step calls, which says more.
            with WORKER.every(HEARTBEAT + 0.5, time.monotonic(), lambda text: console.show(f"{label}: {text}")):
                result = _run_step(name, host, executor)
        except AnsibleConnectionFailure as error:
            if self.task.delegate_to or not self.task.ignore_unreachable:
                raise
            result = {"msg": str(error), "failed": True}  # otherwise the next step would run without this one's facts
        finally:
            executor.close()
        if not result.get("failed"):
            return executor.publish(result, host.facts)
        facts = {} if self.task.delegate_facts else host.facts
        return {**result, **executor.result, PENDING: {**facts, "__fleet_failed_step": uuid.uuid4().hex}}


def _run_step(name: str, host: Host, executor: TracingExecutor) -> Result:
    scope, step = STEPS[name]
    try:
        return dict(step(scope(host)) or {})
    except AnsibleConnectionFailure:
        raise
    except Exception as error:  # A rollback depends on the facts that the step has set so far.
        executor.show_traceback(error)
        if isinstance(error, FleetError):
            return {"msg": str(error), **error.facts, "failed": True}
        if isinstance(error, AnsibleError):
            return {"msg": str(error), "failed": True}
        message = f"Internal error in {name}: {error!r} at {origin(error)}. -vvv shows the traceback"
        return {"msg": message, "exception": traceback.format_exc(), "failed": True}
