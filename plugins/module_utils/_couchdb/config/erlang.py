# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The arguments and environment variables by which a node's Erlang runtime finds its files and its peers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ... import _annotations as t  # noqa: F401
from ..._host import procfs
from ..._runtime.current import runtime
from . import config

PROGRAM = "beam.smp"
FLAGS = ("-name", "-sname", "-setcookie", "-proto_dist", "-ssl_dist_optfile", "-start_epmd")
"""The flags that decide how a node connects to its peers. Each takes one value."""
FLAG_VARIABLES = ("ERL_AFLAGS", "ERL_FLAGS", "ERL_ZFLAGS")
"""The environment variables that hold further arguments."""

INHERITED = ("BINDIR", "ROOTDIR", "EMU", "PROGNAME", "PATH", "LD_LIBRARY_PATH")
"""The variables of the running server that a test server needs to find the same runtime."""
COMMENT = r"(^|\s)#.*"
WORD = r"(?:'[^']*'|\"[^\"]*\"|\S)+"
"""One argument, which has blanks only inside quotes."""


def command_line(pid):
    # type: (int) -> list[str]
    """Return a process's arguments, which include those of vm.args, without masking the cookie."""
    return procfs.read_text("/proc/{0}/cmdline".format(pid)).split("\0")


def next_arguments(vm_args, environment):
    # type: (str, dict[str, str]) -> list[str]
    """Return the arguments that the text of vm.args and the environment give to the next start."""
    sources = [re.sub(COMMENT, "", vm_args)]
    sources += [environment.get(name, "") for name in FLAG_VARIABLES]
    return [_unquoted(word) for word in re.findall(WORD, " ".join(sources))]


def settings(arguments):
    # type: (list[str]) -> dict[str, str]
    """Return the values of FLAGS and of the kernel's inet_dist parameters, under names such as "vm.args -name".

    The distinct values of a repeated flag are sorted and joined.
    """
    values_by_flag = {}  # type: dict[str, list[str]]
    for position, flag in enumerate(arguments[:-1]):
        following = arguments[position + 1]
        if flag in FLAGS:
            values_by_flag.setdefault(flag, []).append(following)
        elif flag == "-kernel" and following.startswith("inet_dist"):
            has_value = position + 2 < len(arguments)
            value = arguments[position + 2] if has_value else ""
            values_by_flag.setdefault(flag + " " + following, []).append(value)
    joined = {}
    for flag, values in values_by_flag.items():
        joined["vm.args " + flag] = _unquoted(" ".join(sorted(set(values))))
    return joined


def _unquoted(text):
    # type: (str) -> str
    """Return a text without quotes and backslashes."""
    return re.sub("['\"\\\\]", "", text)


def ini_sources(arguments):
    # type: (t.Sequence[str]) -> list[str]
    """Return the files and directories of -couch_ini, which replace the usual ones."""
    if "-couch_ini" not in arguments:
        return []
    sources = []
    for argument in arguments[arguments.index("-couch_ini") + 1 :]:
        # A result of command_line() ends with an empty string.
        if not argument or argument.startswith(("-", "+")):
            break
        sources.append(os.path.normpath(argument))
    return sources


def ini_files(etc, arguments):
    # type: (str, list[str]) -> list[str]
    """Return the ini files that a server with these arguments reads, or the usual ones if the arguments give none."""
    root = runtime().layout.root
    # The server runs in the directory above etc, where its relative paths begin.
    home = os.path.dirname(etc.rstrip("/"))[len(root) :]
    paths = []  # type: list[str]
    for source in ini_sources(arguments):
        path = root + os.path.join(home, source)
        if os.path.isdir(path):
            paths += [os.path.join(path, name) for name in sorted(os.listdir(path)) if name.endswith(".ini")]
        else:
            paths.append(path)
    return paths or config.ini_files(etc)
