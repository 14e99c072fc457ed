# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backfills the task runs and continuous queries that a swap's stop has skipped, or that ran before writers had resent.

It adds only the missing values of plain downsampling whose source is complete, and lists the other runs. No stored
value is replaced. Task runs that the stop has canceled are started again, as after a plain restart. Check mode reports
a change for any stop that is still open, without finding out whether work was due.

data_dir, wal_dir  show whether clients have deleted points in a run's time range; without them, runs are only listed
conversion         after a rollback to 1.x, the change's conversion.json; the time under 2.x then counts as a stop
has_stopped        a swap has stopped the server, so it is a finding if no stop is recorded
enabled            false only lists the work
delay              seconds after the start that writers get to resend; a longer downtime raises it, to at most 120
limit              the most runs of one task or continuous query
timeout            seconds to wait for one run, but at least 600; the server is then left to finish it
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._influxdb.schedule.catch_up import ARGUMENTS, catch_up

SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    return catch_up(params, check_mode)
