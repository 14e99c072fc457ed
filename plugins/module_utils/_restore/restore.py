# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The restore of a backup: its procedure, and the steps that only it has."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

from .._host import duplicates, files
from .._swap.places import free_suffix
from . import drill, history, listing, old_settings, outlook, preparation, states, steps
from .procedure import (
    Procedure,
    Stage,
    WayBack,
    Wording,
    Work,  # noqa: F401
)


def store_options(work):
    # type: (Work) -> None
    fields = work.record.fields
    if (fields.get("is_drill", False), fields.get("keeps_expired", False)) != (work.is_drill, work.keeps_expired):
        work.record.save({"is_drill": work.is_drill, "keeps_expired": work.keeps_expired})


def verify_data(work):
    # type: (Work) -> None
    work.host.product.require_own_data(work.host.send)


def log(work):
    # type: (Work) -> None
    detail = "restored {version} from the backup {name}".format(**work.manifest)
    history.log(work.record, detail, counts_as_restored=not work.is_drill)


def failed_suffix(work):
    # type: (Work) -> str
    return free_suffix(work.record.bases() + steps.backup_links(work))


def discard_unplaced_data(work):
    # type: (Work) -> None
    """Remove the backup's copy of each place, and what was copied from there so far. The disk may be full."""
    for place in work.record.places():
        if work.record.has(states.CLEARED) and os.path.isdir(place.staged):
            for path in place.content():
                duplicates.remove(path, place.staged_path(path))
        files.remove_entry(place.staged)


def keep_restored_data(work):
    # type: (Work) -> None
    """The restored server may have acknowledged writes."""
    work.show("moving the restored data aside")
    for place in work.record.places():
        place.set_aside(work.record.fields["failed_suffix"])


def remove_restored_data(work):
    # type: (Work) -> None
    """Empty each place for its former data. Files that are neither the backup's nor aside are kept."""
    record = work.record
    for place in record.places():
        if record.has(states.STARTING):
            place.vacate(record.fields["failed_suffix"])
            continue
        if record.has(states.CLEARED):
            listing.remove_unchanged(record.workspace, place)
        place.vacate(record.fields["suffix"])


PROCEDURE = Procedure(
    wording=Wording("restore", replaced="former", placed="restored", other_choice="choose another backup"),
    check=preparation.check,
    predict=outlook.predict,
    preparation=[preparation.provide_copies, steps.keep_members_package, store_options],
    beginning=[steps.describe_server, steps.keep_package, steps.announce_stop, steps.choose_destinations],
    change=[
        Stage(states.STOPPED, [steps.stop_service]),
        Stage(states.SAVED, [steps.save_configuration]),
        Stage(states.SET_ASIDE, [steps.set_data_aside]),
        Stage(states.CLEARED, [steps.clear_places]),
        Stage(states.FILLED, [steps.place_copied_data]),
        Stage(states.INSTALLED, [steps.place_configuration, steps.install_package]),
        Stage(
            states.REPLACED,
            [steps.place_configuration, steps.give_owners, steps.adapt_service, steps.note_moved_files],
            checks=[steps.require_copied_data, old_settings.require_startable],
        ),
        Stage(states.STARTING, [steps.discard_spare_copies, steps.note_landmarks]),
        Stage(
            states.STARTED,
            [
                drill.hold_or_release,
                outlook.keep_retention,
                steps.start_service,
                drill.verify_hold,
                verify_data,
                outlook.note_logins,
                steps.note_process,
            ],
        ),
    ],
    sequel={},
    finish=[steps.keep_undo_point, steps.end_earlier_changes, log],
    way_back=WayBack(
        transitions=states.BACK_FROM_RESTORE,
        stages=[
            Stage(states.KEPT, [discard_unplaced_data, keep_restored_data]),
            Stage(states.EMPTIED, [discard_unplaced_data, remove_restored_data]),
            Stage(states.PUT_BACK, [discard_unplaced_data, steps.put_data_back]),
            Stage(states.RETURNED, [steps.put_installation_back]),
        ],
        failed_suffix=failed_suffix,
        is_on_request=False,
    ),
)
