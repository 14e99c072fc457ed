# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Starts CouchDB with the operator's ini files and vm.args on empty directories, and lets it exit once it is up.

A further ini file keeps the server away from the live files and ports. It comes last, so it also gets what the server
writes. Without an Erlang name, the server has no peers. Problems with the real data, or a port in use, are not seen.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ... import _annotations as t  # noqa: F401
from ..._host import execution, files, links, procfs
from ..._host.job import finish
from ..._runtime.current import runtime
from ..._runtime.host import Limits
from ..._service.observer import SECRET_NAME
from ..config import erlang, live_file

SECONDS = 90
STARTED = "dbfleet-started"
ISOLATING = """\
[couchdb]
database_dir = {home}/data
view_index_dir = {home}/data
uri_file = {home}/uri
[log]
writer = stderr
level = critical
[smoosh]
state_dir = {home}
[reshard]
disabled = true
[prometheus]
additional_port = false
"""
LISTENING = ("chttpd", "httpd", "ssl")
WITH_VALUE = ("-name", "-sname", "-setcookie", "-args_file")
"""The flags that the test leaves out. So does -heart, which would start the service."""
CAUSE = re.compile(r"(?i)No Admin Account Found|failed_to_start_child|bad_return|bad |invalid|unknown|error|crash")
SHOWN = 400


def problem(pid, etc, settings):
    # type: (int, str, dict[tuple[str, str], str]) -> str
    """Return why the next start would fail, or "". pid: the running server. settings: those of its ini files."""
    running = erlang.command_line(pid)
    environ = procfs.try_inspect(pid, "environ", procfs.variables) or {}
    environ = {name: value for name, value in environ.items() if name in erlang.INHERITED}
    root = os.path.normpath(procfs.flag_value(running, "root"))
    program = os.path.join(environ.get("BINDIR", root), "erlexec")
    launcher = runtime().launcher(program, procfs.user_name(procfs.account_of(pid)[0]), procfs.service_unit(pid))
    home = execution.shared_temporary_directory("dbfleet-rehearsal-")
    try:
        last_ini = os.path.join(home, "test.ini")
        live_file.create(last_ini, _isolating_text(home, settings))
        for path in (last_ini, home):
            os.chown(path, launcher.account.uid, launcher.account.gid)
        # Relative paths in the ini files begin at the root.
        argv = ["sh", "-c", 'cd "$0" && exec "$@"', root, program, "-noinput"]
        argv += _own_arguments(live_file.read(os.path.join(etc, "vm.args")))
        for flag in ("boot", "config"):
            argv += ["-" + flag, procfs.flag_value(running, flag)]
        argv += ["-couch_ini"] + erlang.ini_files(etc, running) + [last_ini]
        argv += ["-eval", 'io:format("~n{0}~n"), halt().'.format(STARTED)]
        environ.update(HOME=home, ERL_CRASH_DUMP_SECONDS="0")
        return _outcome(launcher, home, argv, environ, settings)
    finally:
        files.remove_entry(home)


def _isolating_text(home, settings):
    # type: (str, dict[tuple[str, str], str]) -> str
    text = ISOLATING.format(home=home)
    for section in LISTENING:
        text += "[{0}]\nbind_address = 127.0.0.1\n".format(section)
        if settings.get((section, "port"), "0").isdigit():  # any other must fail the test
            text += "port = 0\n"
    return text


def _own_arguments(vm_args):
    # type: (str) -> list[str]
    """Return the arguments of vm.args that the test keeps."""
    arguments = erlang.next_arguments(vm_args, {})
    kept = []
    for former, argument in zip([""] + arguments, arguments):
        if argument not in WITH_VALUE and former not in WITH_VALUE and argument != "-heart":
            kept.append(argument)
    return kept


def _outcome(launcher, home, argv, environ, settings):
    # type: (t.Any, str, list[str], dict[str, str], dict[tuple[str, str], str]) -> str
    """Run the server until it exits, and return its problem or ""."""
    log = os.path.join(home, "log")
    with links.create(log) as output:
        process = launcher.start(home, argv, environ, output, Limits(seconds=SECONDS, memory=0))
    code = finish(process, 2 * SECONDS)
    if code is None:  # a container has no time limit of its own
        process.kill()
    lines = [line.strip() for line in procfs.read_text(log).splitlines() if line.strip()]
    if STARTED in lines:
        return ""
    causes = [line for line in lines if CAUSE.search(line)] or lines[:1]
    if not causes:
        return "it exited with status {0}".format(code)
    return _without_secrets(causes[0], settings)[:SHOWN]


def _without_secrets(text, settings):
    # type: (str, dict[tuple[str, str], str]) -> str
    for (section, key), value in settings.items():
        if value and (section in ("admins", "jwt_keys") or SECRET_NAME.search(key)):
            text = text.replace(value, procfs.MASK)
    return procfs.mask_logins(text)
