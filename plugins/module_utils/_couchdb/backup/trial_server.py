# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts CouchDB on a clone, where it reads the databases and then exits.

The server has a network of its own with only a loopback interface, and no Erlang name, so it uses no epmd. Of the
operator's settings it gets only those about storage: others name live files and programs. It ends with this process.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import contextlib
import ctypes
import fcntl
import os
import signal
import socket
import struct
import uuid

from ... import _annotations as t  # noqa: F401
from ..._host import job, procfs
from ..._host.command import PATH
from ..._runtime.current import runtime
from ..._runtime.host import Launcher, Limits
from ..._runtime.launcher import ImageLauncher
from ..config import erlang, ini, live_file

MEMORY_LIMIT = 1 << 30
DATA = "data"
"""The clone's name in the server's directory."""
STORAGE_SECTIONS = ("mem3", "couchdb_engines")
# One scheduler that does not spin. Without +Q, the table of ports grows with the limit of open files.
VM_FLAGS = ["+S", "1:1", "+A", "2", "+sbwt", "none", "+Q", "4096", "+Bd", "-noinput"]

SETTINGS = """\
[couchdb]
database_dir = {home}/{data}
view_index_dir = {home}/{data}
uri_file = {home}/uri
max_dbs_open = 100
[admins]
trial = -hashed-{random}00000000,{random}
[chttpd]
bind_address = 127.0.0.1
port = 0
[httpd]
bind_address = 127.0.0.1
port = 0
[log]
writer = stderr
level = critical
[smoosh]
state_dir = {home}
[compaction_daemon]
min_file_size = 1000000000000000
[reshard]
disabled = true
"""

MARK = "dbfleet-trial"
# The node-local HTTP API would need a login, and differs more between versions than these functions do.
OPEN_SHARDS = """
[application:stop(Name) || Name <- [smoosh, ken, couch_replicator, couch_scanner]],
Node = list_to_atom(os:getenv("DBFLEET_NODE")),
Report = fun(Outcome, Subject) -> io:format("~n%s ~s ~s~n", [Outcome, Subject]) end,
Open = fun(Name) ->
    case couch_db:open_int(Name, []) of
        {ok, Db} -> {ok, _} = couch_db:get_db_info(Db), couch_db:close(Db), opened;
        {not_found, _} -> missing
    end
end,
Visit = fun(Shard, ok) ->
    Name = mem3:name(Shard),
    case element(3, Shard) of
        Node -> Report(try Open(Name) catch _:_ -> unreadable end, Name);
        _ -> ok
    end
end,
mem3_shards:fold(Visit, ok),
Report(finished, all),
halt().
""" % MARK
"""Prints MARK, an outcome and its subject on each line. The third field of a shard's record is its node."""

Start = collections.namedtuple("Start", ["program", "argv", "environ", "root", "script", "is_isolated"])
"""How to start one version, and the Erlang script that it runs."""

CLONE_NEWNET = 0x40000000
PR_SET_PDEATHSIG = 1
SIOCSIFFLAGS = 0x8914
IFF_UP = 1


def can_isolate():
    # type: () -> bool
    """Return whether a server can get a network of its own. An unprivileged container may not create one."""
    if runtime().selection:
        return True

    def attempt():
        # type: () -> None
        try:
            _leave_network()
        except EnvironmentError:
            os._exit(1)

    _pid, status = os.waitpid(job.fork(attempt), 0)
    return status == 0


def _leave_network():
    # type: () -> None
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), "no network namespace can be created")
    with contextlib.closing(socket.socket()) as control:
        fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))


class BoundLauncher(Launcher):
    """Starts a server that ends with this process."""

    def switch(self):
        # type: () -> None
        super(BoundLauncher, self).switch()
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, int(signal.SIGKILL))  # a change of user would clear it


class IsolatedLauncher(BoundLauncher):
    def switch(self):
        # type: () -> None
        _leave_network()
        super(IsolatedLauncher, self).switch()


def _launcher(start, pid):
    # type: (Start, int) -> t.Any
    if runtime().selection:
        return ImageLauncher(runtime(), has_network=False)
    uid, _gid = procfs.account_of(pid)
    kind = IsolatedLauncher if start.is_isolated else BoundLauncher
    return kind(start.program, procfs.user_name(uid), procfs.service_unit(pid))


def running(installation, node, directory, log):
    # type: (t.Any, str, str, str) -> t.Any
    """Return a context manager for a process of the running version. node: the Erlang name whose shards it opens."""
    environ = {name: value for name, value in installation.environ.items() if name in erlang.INHERITED}
    # Unlike bin/couchdb, this adds no vm.args, and so nothing that could lead to the live files.
    program = os.path.join(environ.get("BINDIR", installation.root), "erlexec")
    argv = ["env", program]
    for flag in ("boot", "config"):
        argv += ["-" + flag, procfs.flag_value(installation.arguments, flag)]
    environ["DBFLEET_NODE"] = node
    return _started(installation, Start(program, argv, environ, installation.root, OPEN_SHARDS, True), directory, log)


def unpacked(installation, root, script, directory, log):
    # type: (t.Any, str, str, str, str) -> t.Any
    """Like running(), for the version that is unpacked in root, and with another Erlang script.

    Where no network can be created, it listens on a free loopback port. So its clone must name no peer or replication.
    """
    program = os.path.join(root, "bin", "couchdb")  # only it knows the variables of its build
    environ = {"PATH": PATH, "COUCHDB_ARGS_FILE": os.devnull}
    return _started(installation, Start(program, [program], environ, root, script, can_isolate()), directory, log)


@contextlib.contextmanager
def _started(installation, start, directory, log):
    # type: (t.Any, Start, str, str) -> t.Iterator[t.Any]
    launcher = _launcher(start, installation.pid)
    with launcher.handed_over(directory) as home, open(log, "wb") as output:
        settings = os.path.join(directory, "trial.ini")
        live_file.create(settings, _settings(installation, home))
        for path in (settings, directory):
            os.chown(path, launcher.account.uid, launcher.account.gid)
        argv = start.argv + VM_FLAGS
        argv += ["-couch_ini", os.path.join(start.root, "etc/default.ini"), os.path.join(home, "trial.ini")]
        argv += ["-eval", " ".join(start.script.split())]
        environ = dict(start.environ, HOME=home, ERL_CRASH_DUMP_SECONDS="0")
        process = launcher.start(directory, argv, environ, output, Limits(seconds=0, memory=MEMORY_LIMIT))
    try:
        yield process
    finally:
        if process.poll() is None:
            process.kill()
        process.wait()


def _settings(installation, home):
    # type: (t.Any, str) -> str
    text = SETTINGS.format(home=home, data=DATA, random=uuid.uuid4().hex)
    for (section, key), value in sorted(installation.settings.items()):
        if section in STORAGE_SECTIONS:
            text = ini.put(text, (section, key), value)
    return text
