# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The arguments and environment variables by which a node's Erlang runtime finds its files and its peers."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from ..._host import procfs
from ..._runtime.current import runtime
from . import config

try:
    from typing import Dict, List  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

PROGRAM = "beam.smp"
FLAGS = ("-name", "-sname", "-setcookie", "-proto_dist", "-ssl_dist_optfile", "-start_epmd")
FLAG_VARIABLES = ("ERL_AFLAGS", "ERL_FLAGS", "ERL_ZFLAGS")


def command_line(pid):
    # type: (int) -> List[str]
    """Return a process's arguments, which include those of vm.args, without masking the cookie."""
    return procfs.read_text("/proc/{0}/cmdline".format(pid)).split("\0")


def next_arguments(vm_args, environment):
    # type: (str, Dict[str, str]) -> List[str]
    text = " ".join([re.sub(r"(^|\s)#.*", "", vm_args)] + [environment.get(name, "") for name in FLAG_VARIABLES])
    return [re.sub("['\"\\\\]", "", word) for word in re.findall(r"(?:'[^']*'|\"[^\"]*\"|\S)+", text)]


def settings(arguments):
    # type: (List[str]) -> Dict[str, str]
    found = {}  # type: Dict[str, List[str]]
    for flag, first, second in zip(arguments, arguments[1:], arguments[2:] + [""]):
        if flag in FLAGS:
            found.setdefault(flag, []).append(first)
        elif flag == "-kernel" and first.startswith("inet_dist"):
            found.setdefault(flag + " " + first, []).append(second)
    return {"vm.args " + name: re.sub("['\"\\\\]", "", " ".join(sorted(set(values)))) for name, values in found.items()}


def ini_sources(arguments):
    # type: (List[str]) -> List[str]
    """Return the files and directories of -couch_ini, which replace the usual ones."""
    rest = arguments[arguments.index("-couch_ini") + 1 :] if "-couch_ini" in arguments else []
    return [
        os.path.normpath(one) for one in rest[: next((n for n, one in enumerate(rest) if one[:1] in "-+"), len(rest))]
    ]


def ini_files(etc, arguments):
    # type: (str, List[str]) -> List[str]
    """Return the ini files that a server with these arguments reads. It runs in the directory above etc."""
    layout, found = runtime().layout, []
    home = os.path.dirname(etc.rstrip("/"))[len(layout.root) :]
    for path in [layout.root + os.path.join(home, one) for one in ini_sources(arguments)]:
        found += (
            [os.path.join(path, name) for name in sorted(os.listdir(path)) if name.endswith(".ini")]
            if os.path.isdir(path)
            else [path]
        )
    return found or config.ini_files(etc)
