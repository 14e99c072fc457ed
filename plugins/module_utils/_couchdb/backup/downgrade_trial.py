# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests whether an older CouchDB can read the databases of the running one.

Before 3.4, CouchDB silently skips a header with an xxHash checksum, and so opens the database as it was earlier, or
empty. The files show that without a server. A document with such a checksum fails only when it is read, so the old
version also reads every leaf revision, in a clone. Attachments have MD5 digests in every version.

Each file gets an alias in the clone. So the server finds no _nodes, _dbs or _replicator, and contacts nobody.
The clone has no indexes, and no query server runs. The rollback's own verification compares the views.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import os

from ansible.module_utils.common.text.converters import to_bytes

from ... import _annotations as t  # noqa: F401
from ..._backup.job import is_full
from ..._errors import FleetError, problem_of
from ..._host import execution, job, procfs
from ..._host.files import remove_entry
from ..._host.paths import os_path, path_text, status
from ..._host.store import make_dir
from ..._packages import staging
from ..._version_rules.couchdb import READS_BOTH
from ..api.api import api_version
from . import header, live_copy, trial_server
from .held_files import HeldFiles
from .locations import Installation
from .trial import DIRECTORY, HEADROOM, MEMORY_BYTES, NoTrial, TrialRun

NAMES = "databases"
"""In the server's directory: one alias on each line."""
CHUNK_BYTES = 1 << 20
LOCK_SECONDS = 3600
"""How long to wait for the trial of a run whose controller was killed."""

Copy = collections.namedtuple("Copy", ["name", "documents"])

READ_DOCUMENTS = """
[application:stop(Name) || Name <- [smoosh, ken, couch_replicator, couch_scanner]],
Report = fun(Outcome, Subject) -> io:format("~n%s ~s ~s~n", [Outcome, Subject]) end,
Read = fun(Name) ->
    {ok, Db} = couch_db:open_int(Name, []),
    Visit = fun(Info, Count) ->
        {ok, Leaves} = couch_db:open_doc_revs(Db, element(2, Info), all, []),
        [{ok, _} = Leaf || Leaf <- Leaves],
        Count rem 1000 =:= 999 andalso Report(progress, Name),
        {ok, Count + 1}
    end,
    {ok, Total} = couch_db:fold_docs(Db, Visit, 0, [include_deleted]),
    Report(read, [integer_to_list(Total), ":", Name])
end,
{ok, Names} = file:read_file(os:getenv("HOME") ++ "/%s"),
[begin
    {_, Monitor} = spawn_monitor(fun() -> Read(Name) end),
    receive {'DOWN', Monitor, _, _, _} -> Report(progress, Name) end
end || Name <- binary:split(Names, <<10>>, [global, trim_all])],
Report(finished, all),
halt().
""" % (trial_server.MARK, NAMES)
"""Reports the number of documents of each database that it can read. The second field of Info is the id."""


class _Unwatched(object):
    """Stands in for the meter of a backup's job."""

    def add(self):
        # type: () -> None
        pass


def trial(params, only_inspects):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return the result of cloudant_trial. only_inspects: read the live files' headers, and check the resources."""
    directory = os.path.join(params["state_dir"], DIRECTORY)
    try:
        run = _DowngradeTrial(params, directory)
        unreadable = run.with_new_checksums()
        if unreadable:
            return {"unreadable": unreadable}
        run.require_resources()
        if only_inspects:
            return {"unreadable": []}
        with _exclusive(directory):
            return run.run()
    except NoTrial as obstacle:
        return {"unreadable": [], "obstacle": str(obstacle)}


@contextlib.contextmanager
def _exclusive(directory):
    # type: (str) -> t.Iterator[None]
    """Provide an empty directory for the block, once no other trial uses it."""
    lock = job.Lock(os.path.join(os.path.dirname(directory), "couchdb-trial.lock"))
    if not lock.take({"pid": os.getpid()}, LOCK_SECONDS):
        raise NoTrial("the trial of an earlier run has not ended")
    try:
        remove_entry(directory)
        yield
    finally:
        remove_entry(directory)
        lock.release()


def unread(copies, reports):
    # type: (dict[str, Copy], set[str]) -> list[str]
    """Return the databases of which the server has not read as many documents as their files have."""
    return sorted(copy.name for alias, copy in copies.items() if "{0}:{1}".format(copy.documents, alias) not in reports)


class _DowngradeTrial(TrialRun):
    def __init__(self, params, directory):
        # type: (dict[str, t.Any], str) -> None
        super(_DowngradeTrial, self).__init__(directory, _Unwatched())
        self._params = params
        self._root = ""  # of the unpacked version
        try:
            self._installation = Installation(params["etc_dir"], params["running"])
            self._database_dir = os_path(self._installation.locations()["data"]["database"])
        except FleetError as error:
            raise NoTrial(error.problem)
        self._paths = live_copy.databases(self._database_dir)

    def _name(self, path):
        # type: (str) -> str
        return path_text(os.path.relpath(path, self._database_dir))[: -len(".couch")]

    def with_new_checksums(self):
        # type: () -> list[str]
        """Return the databases whose last header the old version would skip."""
        if READS_BOTH.applies_to(api_version({"version": self._params["version"]})):
            return []
        names = []
        for path in self._paths:
            try:
                if not header.has_md5(path):
                    names.append(self._name(path))
            except ValueError:
                raise NoTrial("the node's Python has no MD5, as in FIPS mode")
            except EnvironmentError:
                if os.path.exists(path):  # otherwise it was deleted meanwhile
                    raise
        return names

    def require_resources(self):
        # type: () -> None
        infos = [status(path, follow=True) for path in self._paths]
        size = sum(info.st_size for info in infos if info)
        self._require_resources(int(size * (1 + HEADROOM)) + live_copy.DISK_RESERVE, MEMORY_BYTES)

    def run(self):
        # type: () -> dict[str, t.Any]
        try:
            copies = self._clone()
            with execution.program_directory(self._params["package_bytes"]) as unpacked:
                staging.unpack(self._params["package"], unpacked)
                os.chmod(unpacked, 0o755)
                self._root = unpacked + self._installation.root
                reports = self._serve()
        except FleetError as error:
            raise NoTrial(problem_of(error))
        except EnvironmentError as error:
            raise NoTrial("the disk space ran out" if is_full(error) else str(error))
        if not reports["finished"]:
            return {"unreadable": [], "problem": self._last_output()}
        documents = sum(copy.documents for copy in copies.values())
        return {"unreadable": unread(copies, set(reports["read"])), "files": len(copies), "documents": documents}

    def _server(self):
        # type: () -> t.Any
        return trial_server.unpacked(self._installation, self._root, READ_DOCUMENTS, self._home, self._log)

    def _clone(self):
        # type: () -> dict[str, Copy]
        """Copy the databases for the server's user, and describe each by its alias."""
        data_dir = os.path.join(self._home, trial_server.DATA)
        account = procfs.account_of(self._installation.pid)
        make_dir(data_dir)
        copies = {}
        with contextlib.closing(HeldFiles(on_file=lambda: None)) as held:
            live_copy.hold_databases(held, self._database_dir)
            for number, path in enumerate(sorted(filter(live_copy.is_database, held.files))):
                alias = "clone{0}".format(number)
                copy = os.path.join(data_dir, alias + ".couch")
                with held.open(path) as reader:
                    self._copy(reader, copy, held.files[path].size)
                held.release(path)
                os.chown(copy, *account)
                last_header = header.read(copy)
                if last_header:  # otherwise it is being created
                    copies[alias] = Copy(self._name(path), last_header.documents)
        names = os.path.join(self._home, NAMES)
        with open(names, "wb") as stream:
            stream.write(to_bytes("\n".join(sorted(copies))))
        for path in (names, data_dir):
            os.chown(path, *account)
        return copies

    def _copy(self, reader, copy, size):
        # type: (t.Any, str, int) -> None
        """Copy the beginning of a file that may still grow."""
        self._require_resources(size + live_copy.DISK_RESERVE, 0)
        with open(copy, "wb") as writer:
            for position in range(0, size, CHUNK_BYTES):
                writer.write(reader.read(min(CHUNK_BYTES, size - position)))
