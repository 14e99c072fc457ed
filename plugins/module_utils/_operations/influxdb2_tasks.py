# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates the tasks that replace the continuous queries of a converted server, and backfills the runs in between.

It does nothing if backup_dir has no tasks that are still to be created. The other options are those of
influxdb_catch_up, whose limit does not apply.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._influxdb.conversion.tasks import ARGUMENTS, create_tasks

SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return create_tasks(params, check_mode)
