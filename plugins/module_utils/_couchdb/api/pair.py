# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Options and parallel execution for modules that work on databases of a source and a target."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from multiprocessing.pool import ThreadPool

from ansible.module_utils.common.text.converters import to_native

from ..._errors import FleetError
from ..._text import plural
from .client import ARGUMENTS as SERVER

try:
    from typing import Any, Callable, Dict, List, Tuple  # noqa: F401 (read by type comments)

    Found = Dict[str, Any]
    Report = Callable[[Found], Any]
    """Receives the progress every few seconds."""
except ImportError:  # Python 2.7 on the node has no typing
    pass

OPTIONS = dict(SERVER, host={"type": "str", "required": True, "aliases": SERVER["host"]["aliases"]})

PROGRESS_INTERVAL = 5.0
"""Seconds between progress reports."""
SHOWN = 3
"""Failures explained in the error message."""
MAX_FAILURES = 10
"""No database is started after this many failures, each of which can take minutes."""


def spec(parallel, **more):
    # type: (int, Any) -> Found
    """Return AnsibleModule's arguments. parallel is the default number of concurrent databases."""
    arguments = {
        "source": {"type": "dict", "required": True, "options": OPTIONS},
        "target": {"type": "dict", "required": True, "options": OPTIONS},
        "database": {"type": "str"},
        "target_database": {"type": "str"},
        "databases": {"type": "list", "elements": "str"},
        "parallel": {"type": "int", "default": parallel},
    }
    return {
        "argument_spec": dict(arguments, **more),
        "required_one_of": [("database", "databases")],
        "mutually_exclusive": [("database", "databases"), ("target_database", "databases")],
    }


def databases(params):
    # type: (Found) -> Tuple[str, str]
    """Return the database's names in source and target."""
    return params["database"], params["target_database"] or params["database"]


def silent(_progress):
    # type: (Found) -> None
    """Discard the progress."""


def for_each(params, process, report=silent):
    # type: (Found, Callable[[Found, Report], Found], Report) -> Found
    """Return the result of process for one database, or for each of several. A few failures do not stop the others."""
    if params["databases"] is None:
        return process(params, report)
    names = sorted(set(params["databases"]))
    results, failed, running = {}, [], {}  # type: Found, List[str], Found

    def run_one(name):
        # type: (str) -> None
        if len(failed) >= MAX_FAILURES:
            return
        running[name] = {}
        try:
            results[name] = process(dict(params, database=name), lambda progress: running.update({name: progress}))
        except FleetError as error:
            results[name] = dict(error.facts, failed=True, msg=str(error))
            failed.append(name)
        del running[name]

    _run_parallel(names, params["parallel"], run_one, lambda: report(_progress(names, results, running)))
    if failed:
        raise _failure(sorted(failed), results, names)
    # Ansible displays only top-level warnings.
    warnings = [warning for name in names for warning in results[name].pop("warnings", [])]
    return {
        "changed": any(found.get("changed") for found in results.values()),
        "databases": results,
        "warnings": warnings,
    }


def _run_parallel(names, parallel, work, report):
    # type: (List[str], int, Callable[[str], None], Callable[[], Any]) -> None
    """Run work for each name. An exception from report aborts it."""
    pool = ThreadPool(max(1, min(parallel, len(names))))
    try:
        working = pool.map_async(work, names, chunksize=1)
        while not working.ready():
            working.wait(PROGRESS_INTERVAL)
            if not working.ready():
                report()
        working.get()
    finally:
        pool.terminate()


def _progress(names, results, running):
    # type: (List[str], Found, Found) -> Found
    """Return the number of completed databases and the progress of a running one."""
    reporting = sorted((name, progress) for name, progress in running.copy().items() if progress)
    name, progress = reporting[0] if reporting else ("", {})
    return {"databases_done": len(results), "databases_total": len(names), "database": name, "progress": progress}


def _failure(failed, results, names):
    # type: (List[str], Found, List[str]) -> FleetError
    left = len(names) - len(results)
    skipped = ", and {0} {1} not started".format(left, "was" if left == 1 else "were") if left else ""
    found = ["{0} of {1} failed{2}".format(len(failed), plural(len(names), "database"), skipped)]
    found += ["{0}: {1}".format(to_native(name), results[name]["msg"].rstrip(".")) for name in failed[:SHOWN]]
    return FleetError(". ".join(found), reason=results[failed[0]].get("reason"), databases=results)
