# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decides from a node's state whether an upgrade or a rollback is complete, and which version its process runs.

A direction is complete if its package and files are in place, no installation or data change is half done, and the
service runs and passes that version's probe. A response does not show which binary and files the process has loaded.
So the process must also have started after the last change to them; after a rollback, it may instead be the process
from before the swap.

Only that condition is waived if the record of a finished swap vouches for the process (is_recorded). So a node whose
record is lost can still be judged. The comparison of times trusts the node's clock.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .context import Context  # noqa: F401 (read by type comments)
from .request import Observation  # noqa: F401

CLOCK_SLACK = 0.05
"""Seconds. Process start times and file times come from different coarse clocks."""


def is_swapped(context, observed, is_recorded):
    # type: (Context, Observation, bool) -> bool
    """Return whether the upgrade is complete. is_recorded: a finished swap has recorded that."""
    is_installed = (
        context.has_new_package(observed) and observed.are_files_placed and not context.service_state.is_pending()
    )
    is_serving = observed.service.running and context.node.probe.passes(observed.response)
    if not is_serving or context.has_unfinished_data_change():
        return False
    if not is_installed:
        return False
    return is_recorded or runs_new_version(context, observed)


def is_restored(context, observed, is_recorded):
    # type: (Context, Observation, bool) -> bool
    """Return whether the rollback is complete. is_recorded: a finished swap has recorded that."""
    has_old_files = _has_old_files(context)
    is_installed = context.has_old_package(observed) and has_old_files and not _has_new_data(context)
    keep_copy = context.backup.keep_copy
    is_data_incomplete = keep_copy.needs_restore() and not keep_copy.has_moved(context.request.keep)
    is_serving = observed.service.running and context.node.old_probe.passes(observed.old_response)
    is_installation_unfinished = _is_installation_unfinished(context)

    if not is_installed or is_installation_unfinished:
        return False
    if not is_serving or is_data_incomplete:
        return False
    return is_recorded or runs_original_process(context, observed) or _started_after_changes(context, observed)


def runs_new_version(context, observed):
    # type: (Context, Observation) -> bool
    """Return whether the process started from the binary on disk, after the last change to package and files.

    The process may still be loading, so it need not respond. It must not report another version.
    """
    if observed.response.version and not context.node.probe.passes(observed.response):
        return False
    if observed.process is None or observed.process.replaced:
        return False
    return _started_after_changes(context, observed)


def runs_original_process(context, observed):
    # type: (Context, Observation) -> bool
    """Return whether the process from before the swap still serves."""
    backed_up_at = context.backup.before().get("taken")
    if observed.process is None:
        return False
    is_older_than_backup = backed_up_at is None or observed.process.started < backed_up_at
    return is_older_than_backup and context.node.old_probe.passes(observed.old_response)


def _has_old_files(context):
    # type: (Context) -> bool
    """Return whether the files that a rollback restores or places are in place."""
    if not context.backup.are_files_as_before(context.files_to_restore()):
        return False
    return all(context.is_placed(spec) for spec in context.request.rollback_files)


def _has_new_data(context):
    # type: (Context) -> bool
    """Return whether the data may have changes that a rollback must undo."""
    return context.backup.has_started() or context.has_data_change_to_undo()


def _is_installation_unfinished(context):
    # type: (Context) -> bool
    """Return whether a displaced package is missing, or an installation's side effects are not undone yet."""
    if context.missing_packages():
        return True
    return context.conffiles.is_pending() or context.service_state.is_pending()


def _started_after_changes(context, observed):
    # type: (Context, Observation) -> bool
    if observed.process is None:
        return False
    return observed.process.started + CLOCK_SLACK >= _last_change(context)


def _last_change(context):
    # type: (Context) -> float
    """Return the time of the latest change to the package or a file."""
    dests = {spec.dest for spec in context.request.files}
    dests.update(context.backup.replaced_files())
    # A rename counts as a change, hence ctime.
    times = [os.stat(dest).st_ctime for dest in dests if os.path.exists(dest)]
    times.append(context.node.packages.changed_at(context.package_name()))
    return max(times)
