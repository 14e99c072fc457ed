# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make Python start faster: cache the bytecode of Ansible's modules and of the simulators, and collect garbage less often.

Ansible sends each module as a source archive. Compiling it is a third of a node's work for most tasks.
"""

import atexit
import contextlib
import gc
import marshal
import os
import zipimport
from importlib.machinery import SourceFileLoader
from importlib.util import source_hash

CACHE = "/var/cache/dbfleet-lab"
compile_source = zipimport._compile_source


def compile_cached(pathname, source):
    """Return a source's code, compiled once for all nodes. Its file name refers to the first place where it was seen."""
    file = os.path.join(CACHE, source_hash(source).hex())
    with contextlib.suppress(OSError), open(file, "rb") as stream:
        return marshal.loads(stream.read())
    code = compile_source(pathname, source)
    fresh = f"{file}.{os.uname().nodename}.{os.getpid()}"
    with contextlib.suppress(OSError):
        with open(fresh, "wb") as stream:
            marshal.dump(code, stream)
        os.rename(fresh, file)
    return code


zipimport._compile_source = compile_cached
SourceFileLoader.source_to_code = lambda _loader, source, path, **_options: compile_cached(path, source)
gc.set_threshold(100_000)
atexit.register(gc.freeze)
