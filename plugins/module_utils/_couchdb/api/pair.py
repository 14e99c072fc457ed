# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Options and parallel execution for modules that work on databases of a source and a target."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections

from ansible.module_utils.common.text.converters import to_native

from ... import _annotations as t
from ..._errors import FleetError
from ..._host.threads import thread_pool
from ..._text import plural
from .client import ARGUMENTS, Client

Connect = t.Callable[[t.Dict[str, t.Any]], Client]
"""Returns a client for the options of a server."""
Clock = t.Callable[[], float]
Sleep = t.Callable[[float], t.Any]
Report = t.Callable[[t.Dict[str, t.Any]], t.Any]
"""Receives the progress every few seconds."""
Process = t.Callable[[t.Dict[str, t.Any], Report], t.Dict[str, t.Any]]
"""Returns the result for one database, given the module's parameters with its name as "database"."""

OPTIONS = dict(ARGUMENTS, host={"type": "str", "required": True, "aliases": ARGUMENTS["host"]["aliases"]})
"""The options of the source, and of the target."""

PROGRESS_INTERVAL = 5.0
"""Seconds between progress reports."""
SHOWN = 3
"""Failures explained in the error message."""
MAX_FAILURES = 10
"""No database is started after this many failures, each of which can take minutes."""

DatabaseNames = collections.namedtuple("DatabaseNames", ["source", "target"])


def spec(parallel, **module_options):
    # type: (int, t.Any) -> dict[str, t.Any]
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
        "argument_spec": dict(arguments, **module_options),
        "required_one_of": [("database", "databases")],
        "mutually_exclusive": [("database", "databases"), ("target_database", "databases")],
    }


def databases(params):
    # type: (dict[str, t.Any]) -> DatabaseNames
    """Return the database's names in source and target."""
    return DatabaseNames(params["database"], params["target_database"] or params["database"])


def silent(_progress):
    # type: (dict[str, t.Any]) -> None
    """Discard the progress."""


def for_each(params, process, report=silent):
    # type: (dict[str, t.Any], Process, Report) -> dict[str, t.Any]
    """Return the result of process for params["database"], or its results by name for params["databases"].

    A few failures do not stop the other databases. They are raised together at the end.
    """
    if params["databases"] is None:
        return process(params, report)
    names = sorted(set(params["databases"]))
    results = {}  # type: dict[str, dict[str, t.Any]]
    failed = []  # type: list[str]
    running = {}  # type: dict[str, dict[str, t.Any]]

    def process_database(name):
        # type: (str) -> None
        if len(failed) >= MAX_FAILURES:
            return
        running[name] = {}  # its latest progress
        try:
            results[name] = process(dict(params, database=name), lambda progress: running.update({name: progress}))
        except FleetError as error:
            results[name] = dict(error.facts, failed=True, **error.fields())
            failed.append(name)
        del running[name]

    _run_parallel(names, params["parallel"], process_database, lambda: report(_progress(names, results, running)))
    if failed:
        raise _failure(sorted(failed), results, names)
    # Ansible displays only top-level warnings.
    warnings = []  # type: list[str]
    for name in names:
        warnings += results[name].pop("warnings", [])
    changed = any(result.get("changed") for result in results.values())
    return {"changed": changed, "databases": results, "warnings": warnings}


def _run_parallel(names, parallel, work, report):
    # type: (list[str], int, t.Callable[[str], None], t.Callable[[], t.Any]) -> None
    """Run work for each name in threads, and call report until all have finished. An exception from report aborts."""
    pool = thread_pool(max(1, min(parallel, len(names))))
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
    # type: (list[str], dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    """Return the number of completed databases, and the progress of the first running one that has reported any."""
    overall = {"databases_done": len(results), "databases_total": len(names), "database": "", "progress": {}}
    # Other threads change the dictionary meanwhile.
    reported = {name: progress for name, progress in running.copy().items() if progress}
    if reported:
        name = min(reported)
        overall.update(database=name, progress=reported[name])
    return overall


def _failure(failed, results, names):
    # type: (list[str], dict[str, t.Any], list[str]) -> FleetError
    """Return one error for the failed databases. It has the reason of the first, and all results."""
    summary = "{0} of {1} failed".format(len(failed), plural(len(names), "database"))
    not_started = len(names) - len(results)
    if not_started:
        summary += ", and {0} {1} not started".format(not_started, "was" if not_started == 1 else "were")
    sentences = [summary]
    for name in failed[:SHOWN]:
        sentences.append("{0}: {1}".format(to_native(name), results[name]["msg"].rstrip(".")))
    return FleetError(". ".join(sentences), reason=results[failed[0]].get("reason"), databases=results)
