# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A callback that stores what AWX, ARA and junit can: each result with its facts and, without no_log, its arguments."""

import os

from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "recorded_events"
    CALLBACK_NEEDS_ENABLED = True

    def _store(self, title, *values):
        with open(os.environ["RECORDED_EVENTS"], "a", encoding="utf-8") as events:
            print(title, *map(repr, values), file=events)

    def _record(self, result, **_options):
        is_hidden = "censored" in result._result
        arguments = {} if is_hidden else result._task_fields.get("args")
        self._store(result._task.name, arguments, result._result)

    v2_runner_on_ok = v2_runner_on_failed = v2_runner_on_skipped = v2_runner_on_unreachable = _record
    v2_runner_item_on_ok = v2_runner_item_on_failed = v2_runner_retry = _record

    def v2_playbook_on_stats(self, stats):
        self._store("artifacts", stats.custom)
