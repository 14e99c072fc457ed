# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Implements the module influxdb_data_check, which documents it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._influxdb.verify import job
from .._influxdb.verify.check import Check
from .._influxdb.verify.checkpoint import EARLIER_RUN
from .._influxdb.verify.file_check import FileCheck

ARGUMENTS = dict(
    job.ARGUMENTS,
    query_all={"type": "bool", "default": False},
    trial_follows={"type": "bool", "default": False},
    only={"type": "list", "elements": "str"},
    files_only={"type": "bool", "default": False},
    survey={"type": "dict"},
)
SPEC = {"argument_spec": ARGUMENTS}  # type: dict[str, t.Any]


def _survey(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return how clients use the server."""
    # Imported here, so that only the first call of a check compiles this code, and only for its own version.
    from .._service.baseline import survey

    if params["bolt_path"]:
        from .._influxdb.conversion.observer import Influxdb2Observer

        return survey(Influxdb2Observer, params, check_mode)
    from .._influxdb.observe.observer import InfluxdbObserver

    return survey(InfluxdbObserver, params, check_mode)


def _is_first_call(resume):
    # type: (t.Optional[str]) -> bool
    """Return whether this call starts a check, or takes up the checkpoint of an earlier run."""
    return not resume or resume.startswith(EARLIER_RUN)


def execute(params, check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Run or continue the check. The first call of a run also returns the survey, if one is requested."""
    job.lower_io_priority()
    if params["files_only"]:
        return FileCheck(params).run()
    result = {}  # type: dict[str, t.Any]
    # The survey comes first, so that the request log is read before the check's own queries fill it.
    if params["survey"] and _is_first_call(params["resume"]):
        result = _survey(dict(params, **params["survey"]), check_mode)
    return dict(result, **Check(params).run())
