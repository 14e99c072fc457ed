# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The undo of a restore: its procedure, and the steps that only it has. undo_choice.py describes its backup.

The restored data is moved aside in its turn, with all writes since. Unlike a backup's data, the former data has no other
copy: it is moved into place, and a return moves it to where it was.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import copy
import os

from .._backup import manifest as manifests
from .._backup.contents import measure
from .._backup.meter import Meter
from .._container.backup import DESCRIPTION
from .._errors import FleetError
from .._host import duplicates, files, links
from .._host.paths import path_text
from .._host.store import make_dir, replace
from .._runtime.layout import is_below
from .._swap.places import LOST_AND_FOUND, RESTORE_SUFFIX, Place, require_mounted
from . import history, listing, outlook, preparation, states, steps
from .moved_files import MovedFiles, point_of
from .procedure import (
    Procedure,
    Stage,
    WayBack,
    Wording,
    Work,  # noqa: F401
)
from .products.product import Product  # noqa: F401
from .records import Files  # noqa: F401
from .survey import Survey

UNSEEN_SECONDS = 30.0
"""How long a server without progress may take to respond, if it did not respond before the restore either."""


def _moved(work):
    # type: (Work) -> MovedFiles
    """Return what the undone restore has moved aside."""
    return MovedFiles(work.record, point_of(work.manifest, work.record))


# Before the stop


def check(work):
    # type: (Work) -> Files
    _plan(work)
    return {}


def _plan(work):
    # type: (Work) -> list[Place]
    """Return the places of the restore, and those that an upgrade has added since. Raises FleetError. Read-only."""
    moved = _moved(work)
    product = work.host.product
    require_mounted(moved.point["mounts"])
    places = [_own_place(Place(**fields), product) for fields in moved.point["places"]]
    known = [place.live for place in places]
    added = [path for path in product.superseded_data() if not listing.is_covered(path, known)]
    untouched = [links.resolve(work.record.state_dir)] + known
    places += Survey({}, untouched, lambda _source: False).places(added)

    needs = []
    for place in places:
        place.require_movable()
        if not place.can_rename():
            current = measure(place.content(), Meter())
            former = measure([place.base + moved.suffix], Meter())
            needs.append((place.base + RESTORE_SUFFIX, current.length))
            needs.append((os.path.join(place.live, ""), former.length - current.on_disk))
    shortage = preparation.shortage_of(needs)
    if shortage:
        raise shortage
    work.host.require_former(moved.former, moved.package(), moved.package_directory)
    return places


def _own_place(place, product):
    # type: (Place, Product) -> Place
    if links.resolve(place.live) != place.live:
        problem = "{0} has become a link since the restore".format(path_text(place.live))
        remedy = "stop the service, and move the data to that path or mount its disk there"
        raise FleetError(problem, remedy=remedy, reason="directory")
    is_inside = is_below(place.base, os.path.join(place.live, LOST_AND_FOUND))
    if is_inside and not product.ignores_strangers(place.source):
        place.base = place.live  # the restore could work inside only because it had nothing to move aside
    return place


def provide_former_files(work):
    # type: (Work) -> None
    record = work.record
    is_prepared = record.is_about(work.backup) and record.has(states.PREPARED)
    if is_prepared and record.is_under_way():
        return
    places = [vars(place) for place in _plan(work)]
    is_current = is_prepared and not record.has(states.BEGUN) and record.fields["places"] == places
    if not is_current or not os.path.isdir(record.workspace):
        preparation.prepare_from_scratch(work, lambda: {"places": places}, _fill_workspace)


def _fill_workspace(work):
    # type: (Work) -> None
    """Lay out the former configuration and package like the copy of a backup. They have their owners already."""
    moved = _moved(work)
    workspace = work.record.workspace
    work.meter.begin("copying the former configuration and package")
    make_dir(os.path.join(workspace, manifests.PACKAGE))
    replace(os.path.join(workspace, manifests.ENTRIES), b"")
    for path in moved.point["saved"]:
        duplicate = os.path.join(workspace, manifests.FILES + path)
        if os.path.lexists(moved.saved + path):
            make_dir(os.path.dirname(duplicate))
            files.copy_entry(moved.saved + path, duplicate)
    work.host.provide_former(moved.former, moved.package(), workspace)
    files.sync_tree(workspace)
    work.host.prepare(workspace)


def note_further_owners(work):
    # type: (Work) -> None
    """Let a return reset all directories that restore_former_service() changes."""
    owners = work.record.fields["former"]["owners"]
    known = [entry["path"] for entry in owners]
    for entry in _moved(work).former["owners"]:
        if entry["path"] not in known and os.path.isdir(entry["path"]):
            owners.append(dict(files.ownership(entry["path"]), below=entry["below"]))


def choose_destinations(work):
    # type: (Work) -> None
    steps.choose_destinations(work, _moved(work).links())


# From the stop on


def place_former_data(work):
    # type: (Work) -> None
    work.show("placing the data")
    moved = _moved(work)
    for place in filter(moved.origin_of, work.record.places()):
        links.make_dirs(place.directory, 0o755)
        place.fill(moved.origin_of(place), work.record.fields["suffix"])


def place_former_links(work):
    # type: (Work) -> None
    moved = _moved(work)
    for path in moved.links():
        _exchange(path, path + moved.suffix, path + work.record.fields["suffix"])


def _exchange(path, incoming, outgoing):
    # type: (str, str, str) -> None
    """Move a path to outgoing, and incoming to that path. This can be repeated."""
    if not os.path.lexists(incoming):
        return
    if os.path.lexists(path):
        links.rename(path, outgoing)
    links.rename(incoming, path)


def restore_former_service(work):
    # type: (Work) -> None
    """Give the server what it had. Unlike a backup's files, its own need no adaptation."""
    former = _moved(work).former
    for directory in former["owners"]:
        files.restore_owner(directory)
    work.host.product.restart_companions(work.record.note)
    work.host.restore_service(former)


def require_former_data(work):
    # type: (Work) -> None
    if work.record.has(states.STARTING):  # the server may have changed its files
        return
    moved = _moved(work)
    for place in work.record.places():
        missing = moved.missing_in(place.directory, moved.origin_of(place))
        if missing:
            raise FleetError("{0} was removed or changed during the undo".format(missing))


def discard_spare_data(work):
    # type: (Work) -> None
    """Remove the former data where it was copied into place, and not moved."""
    moved = _moved(work)
    for place in filter(moved.origin_of, work.record.places()):
        duplicates.remove(moved.origin_of(place), place.directory)


def start_former_service(work):
    # type: (Work) -> None
    work.host.release_hold()
    if _moved(work).former["serves"]:
        steps.start_service(work)
        return
    # It was down, or its settings have given it another address than the backup knows.
    probe = copy.copy(work.host.node.probe)
    probe.timeout = min(probe.timeout, UNSEEN_SECONDS)
    try:
        responded_at = work.start_server(probe)
    except FleetError:
        if not work.host.stays_up():
            raise
        work.record.note("The server runs, but does not respond at {0}. Check that it serves".format(probe.url))
        responded_at = work.host.node.now()
    steps.note_downtime(work, responded_at)


def discard_former_copies(work):
    # type: (Work) -> None
    moved = _moved(work)
    moved.forget()
    files.remove_file(os.path.join(moved.saved, DESCRIPTION))  # that container exists again
    duplicates.remove(moved.saved, os.sep)


def log(work):
    # type: (Work) -> None
    history.log(work.record, "undid a restore, which has brought back {version}".format(**work.manifest))


# The rollback


def remove_partial_copies(work):
    # type: (Work) -> None
    """Remove what an interrupted fill has copied, so that no part of a file can pass for the whole."""
    suffix = _moved(work).suffix
    for place in work.record.places():
        for path in place.content():
            original = os.path.join(place.base + suffix, os.path.relpath(path, place.directory))
            if os.path.lexists(original):
                duplicates.remove(path, original)


def set_former_data_aside(work):
    # type: (Work) -> None
    """Move the former data to where the restore had put it."""
    work.show("moving the former data aside again")
    suffix = _moved(work).suffix
    for place in work.record.places():
        place.set_aside(suffix)


def clear_places_again(work):
    # type: (Work) -> None
    record = work.record
    if not record.has(states.CLEARED):
        steps.clear_places(work)
        return
    moved = _moved(work)
    for path in moved.links():
        _exchange(path, path + record.fields["suffix"], path + moved.suffix)
    if record.has(states.STARTING) and moved.point["is_listed"]:
        moved.write_list()  # the server has changed its files
    for place in record.places():
        place.vacate(moved.suffix)


PROCEDURE = Procedure(
    wording=Wording("undo", replaced="restored", placed="former", other_choice="restore a backup"),
    check=check,
    predict=outlook.predict_undo,
    preparation=[provide_former_files, steps.keep_members_package],
    beginning=[
        steps.describe_server,
        note_further_owners,
        steps.keep_package,
        steps.announce_stop,
        choose_destinations,
    ],
    change=[
        Stage(states.STOPPED, [steps.stop_service]),
        Stage(states.SAVED, [steps.save_configuration]),
        Stage(states.SET_ASIDE, [steps.set_data_aside]),
        Stage(states.CLEARED, [steps.clear_places]),
        Stage(states.FILLED, [place_former_data]),
        Stage(states.INSTALLED, [place_former_links, steps.place_configuration, steps.install_package]),
        Stage(
            states.REPLACED,
            [steps.place_configuration, restore_former_service, steps.note_moved_files],
            checks=[require_former_data],
        ),
        Stage(states.STARTING, [discard_spare_data, steps.note_landmarks]),
        Stage(states.STARTED, [start_former_service, outlook.note_logins, steps.note_process]),
    ],
    sequel={},
    finish=[discard_former_copies, steps.keep_undo_point, steps.end_earlier_changes, log],
    way_back=WayBack(
        transitions=states.BACK_FROM_UNDO,
        stages=[
            Stage(states.UNFILLED, [remove_partial_copies]),
            Stage(states.KEPT, [set_former_data_aside]),
            Stage(states.EMPTIED, [clear_places_again]),
            Stage(states.PUT_BACK, [steps.put_data_back]),
            Stage(states.RETURNED, [steps.put_installation_back]),
        ],
        failed_suffix=lambda work: _moved(work).suffix,
        is_on_request=True,  # so that a cluster can serve again after one member has failed
    ),
)
