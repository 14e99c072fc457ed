# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps that several procedures share. procedure.py has the rules for a step.

Data is placed before the package is installed, so a script that got past the bar would find all of it. Data that a
server may have written is removed only after a recorded stage has moved or copied it elsewhere.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import traceback

from .. import _annotations as t  # noqa: F401
from .._backup import groups
from .._errors import FleetError
from .._host import files
from .._host.paths import os_path, path_text
from .._host.store import make_dir
from .._swap.places import free_suffix, with_further
from . import history, listing, outlook, relocation, serving
from .configuration import Configuration
from .moved_files import keep_point
from .procedure import Work  # noqa: F401
from .records import Installation  # noqa: F401
from .states import BEGUN, SET_ASIDE, STARTING, STOPPED

# Before the stop


def keep_members_package(work):
    # type: (Work) -> None
    """Do the slow part of keep_package() before any member is down."""
    if not work.record.has(BEGUN) and not work.is_single():
        _kept_package(work, work.host.current())


def describe_server(work):
    # type: (Work) -> None
    """Note all that a return needs of the server as it is."""
    record = work.record
    record.fields["former_state"] = outlook.former_state(work)
    record.fields["mounts"] = []
    for place in record.places():
        record.fields["mounts"] += place.disks()
    former = work.host.observe([place.directory for place in record.places()])
    former.update(record.handed_down()["former"])
    former["package_path"] = ""
    record.fields["former"] = former


def keep_package(work):
    # type: (Work) -> None
    former = work.record.fields["former"]
    former["package_path"] = _kept_package(work, former)


def _kept_package(work, installation):
    # type: (Work, Installation) -> str
    if not installation["package"]:
        return ""
    work.meter.begin("saving the installed version")
    return work.host.keep_package(installation, work.record.workspace, work.record.note)


def announce_stop(work):
    # type: (Work) -> None
    work.lock_packages()
    work.meter.begin("stopping the service")  # the last chance to cancel
    work.record.fields["stopped_at"] = work.host.node.now()


def backup_links(work):
    # type: (Work) -> list[str]
    return [os_path(link) for link in sorted(work.manifest["links"])]


def choose_destinations(work, links=None):
    # type: (Work, t.Optional[list[str]]) -> None
    """Decide where the current files move. links: the further paths that may, if not those of the backup's links."""
    record = work.record
    bases = record.bases() + (backup_links(work) if links is None else links)
    destinations = record.handed_down()["destinations"] + work.host.save_volatile_files()
    suffix = free_suffix(bases)
    record.fields["suffix"] = suffix
    record.fields["destinations"] = destinations + [
        base + suffix for base in bases if base + suffix not in destinations
    ]


# From the stop to the start


def stop_service(work):
    # type: (Work) -> None
    def note_last_response(moment):
        # type: (float) -> None
        if not work.record.has(STOPPED):
            work.record.save({"stopped_at": moment})

    work.show("stopping the service")
    work.host.stop(note_last_response)


def save_configuration(work):
    # type: (Work) -> None
    work.show("saving the current configuration")
    Configuration(work.record, work.host).save()


def set_data_aside(work):
    # type: (Work) -> None
    work.show("moving the current data aside")
    for place in work.record.places():
        place.set_aside(work.record.fields["suffix"])


def clear_places(work):
    # type: (Work) -> None
    for place in work.record.places():
        place.vacate(work.record.fields["suffix"])


def place_copied_data(work):
    # type: (Work) -> None
    work.show("placing the data")
    for place in work.record.places():
        if os.path.isdir(place.staged):
            listing.make_directories(work.record.workspace, [place.directory])
            place.fill(place.staged, work.record.fields["suffix"])


def place_configuration(work):
    # type: (Work) -> None
    work.show("placing the configuration")
    Configuration(work.record, work.host).place()


def install_package(work):
    # type: (Work) -> None
    work.show("installing the package")
    work.host.install(work.record.workspace, work.record.fields["former"])
    # Now the package has created the user, and the files do not have their owners yet.
    groups.restore(work.manifest.get("groups", []), work.host.node.run_command, work.record.note)


def give_owners(work):
    # type: (Work) -> None
    for place in work.record.places():
        for live, entry in listing.entries_of(work.record.workspace, place):
            if entry["type"] == "directory":  # an empty one can go with a package
                make_dir(live)
            if listing.is_present(live, entry):
                listing.give(live, work.host.owner_of(entry), entry["mode"])
    Configuration(work.record, work.host).give_owners()


def adapt_service(work):
    # type: (Work) -> None
    work.host.product.configure_service(work.record.note)
    former = work.record.fields["former"].copy()
    if not former.get("enabled") and relocation.is_other_machine(work.manifest):
        former["enabled"] = None  # whatever was disabled here, it was not this server
    work.host.restore_service(former)


def note_moved_files(work):
    # type: (Work) -> None
    record = work.record
    record.fields["aside"] = record.aside()
    for note in work.host.notes(record.fields["aside"]):
        record.note(note)


def require_copied_data(work):
    # type: (Work) -> None
    """This follows the record of "replaced", so that the next attempt copies the backup again."""
    if work.record.has(STARTING):  # the server may have changed its files
        return
    missing = listing.first_missing(work.record.workspace, work.record.places())
    if missing:
        raise FleetError("{0} was removed or changed before the start".format(path_text(missing)))


def discard_spare_copies(work):
    # type: (Work) -> None
    work.record.discard_staged_data()


def note_landmarks(work):
    # type: (Work) -> None
    work.record.fields["landmarks"] = serving.landmarks(work.record)


def start_service(work):
    # type: (Work) -> None
    note_downtime(work, work.start_server(work.host.node.probe))


def note_downtime(work, responded_at):
    # type: (Work, float) -> None
    fields = work.record.fields
    if fields["former"]["serves"]:
        fields["downtime"] = round(responded_at - fields["stopped_at"], 2)


def note_process(work):
    # type: (Work) -> None
    work.record.fields["process"] = [work.host.current()["version"]]
    work.record.fields["process"] += work.host.process()
    note_landmarks(work)


# After the start


def keep_undo_point(work):
    # type: (Work) -> None
    work.record.save({"identity": work.host.product.identity()})
    try:
        keep_point(work.record)
    except EnvironmentError:  # the disk is full, and until the next restore the record says the same
        traceback.print_exc()
    work.record.discard_copies()


def end_earlier_changes(work):
    # type: (Work) -> None
    record = work.record
    suffix = record.fields["suffix"]
    moved = [path for path in record.fields["destinations"] if path.endswith(suffix) and with_further(path)]
    history.announce_leftovers(record.state_dir, work.manifest, [path[: -len(suffix)] for path in moved])
    history.end_changes(record.state_dir, work.host.product, record.fields["stopped_at"])


# The rollback


def put_data_back(work):
    # type: (Work) -> None
    work.show("putting the former data back")
    suffix = work.record.fields["suffix"]
    for place in work.record.places():
        if work.record.has(SET_ASIDE):
            place.fill(place.base + suffix, suffix)
        else:
            place.undo_set_aside(suffix)


def put_installation_back(work):
    # type: (Work) -> None
    work.show("returning to the former version")
    former = work.record.fields["former"]
    configuration = Configuration(work.record, work.host)
    configuration.put_back()
    work.host.reinstall(former)
    configuration.put_back()
    for directory in former["owners"]:
        files.restore_owner(directory)
    work.host.restore_service(former)
