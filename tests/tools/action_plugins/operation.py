# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets a test's playbook call one internal operation, as a step would: operation: {name: node_lock, options: {...}}."""

from ansible_collections.dbfleet.upgrade.plugins.action import fleet_step
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.fleet import Fleet


class ActionModule(fleet_step.ActionModule):
    def run(self, tmp=None, task_vars=None):
        arguments = self.task.args

        def call(fleet):
            return fleet.host.call(arguments["name"], **arguments["options"])

        fleet_step.STEPS["test.call"] = (Fleet, call)
        self.task.args = {"step": "test.call"}
        return super().run(tmp, task_vars)
