# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keeps the start scripts of InfluxDB 1.11 and later from compacting the series files.

Both packaged scripts run "influx_inspect buildtsi -compact-series-file" before every start. Compaction forgets dropped
series, so the server reuses their IDs while tsi1 indexes still list them under the old tags.

An edit to the scripts or the unit would be lost at the next package update, and overriding ExecStart would bypass a
user's wrapper. So bash loads functions that skip this one command: through BASH_ENV under systemd, and through the
defaults file otherwise. A script that another shell runs is not guarded.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import io
import os

from ..._host import files, links
from ..._host.paths import list_dir

FUNCTIONS = b"""\
# Installed by dbfleet.upgrade; loaded by the InfluxDB start scripts only.
# Skips the series file compaction at startup, after which a tsi1 index can return the wrong series.
dbfleet_skip_compaction() {
    case " $* " in
        *" -compact-series-file "*) echo "Series file compaction is disabled by ${BASH_SOURCE[0]}" ;;
        *) command "$@" ;;
    esac
}
# In POSIX mode, a slash in a function name is a fatal error.
if ! shopt -oq posix; then
    function /usr/bin/influx_inspect { dbfleet_skip_compaction /usr/bin/influx_inspect "$@"; }
fi
influx_inspect() { dbfleet_skip_compaction influx_inspect "$@"; }
setpriv() { dbfleet_skip_compaction setpriv "$@"; }
"""
DROP_IN = "# Installed by dbfleet.upgrade: no series file compaction at startup.\n[Service]\nEnvironment=BASH_ENV={0}\n"
SOURCE_LINE = 'if [ -n "${{BASH_VERSION:-}}" ] && [ -r {0} ]; then . {0}; fi\n'


class CompactionGuard(object):
    """The shell functions of one service, and the file that loads them. systemd needs a reload after a change."""

    def __init__(self, service, root=""):
        # type: (str, str) -> None
        name = service[: -len(".service")] if service.endswith(".service") else service
        self.functions = "{0}/etc/default/{1}.dbfleet".format(root, name)
        self._has_systemd = os.path.isdir(root + "/run/systemd/system")
        if self._has_systemd:
            self.loader = "{0}/etc/systemd/system/{1}.service.d/dbfleet-series.conf".format(root, name)
            template = DROP_IN
        else:
            self.loader = "{0}/etc/default/{1}".format(root, name)
            template = SOURCE_LINE
        self._loading_text = template.format(self.functions).encode("utf-8")

    def is_loaded_by(self, path):
        # type: (str) -> bool
        """Return whether path, the loader or a copy of it, loads the functions."""
        return self._loading_text in _read(path)

    def install(self):
        # type: () -> bool
        """Install the guard; return whether anything changed."""
        changed = _write(self.functions, FUNCTIONS)
        if self.is_loaded_by(self.loader):
            return changed
        content = _read(self.loader)
        if content and not content.endswith(b"\n"):
            content += b"\n"
        return _write(self.loader, content + self._loading_text)

    def remove(self):
        # type: () -> bool
        """Remove the guard; return whether anything changed."""
        was_installed = self.is_loaded_by(self.loader) or os.path.exists(self.functions)
        if self._has_systemd:
            files.remove_file(self.loader)
            drop_in_dir = os.path.dirname(self.loader)
            if was_installed and not list_dir(drop_in_dir) and os.path.isdir(drop_in_dir):
                os.rmdir(drop_in_dir)
        else:
            _write(self.loader, _read(self.loader).replace(self._loading_text, b""))
        files.remove_file(self.functions)
        return was_installed


def _read(path):
    # type: (str) -> bytes
    """Return a file's content. A missing file counts as empty."""
    if not os.path.exists(path):
        return b""
    with open(path, "rb") as stream:
        return stream.read()


def _write(path, content):
    # type: (str, bytes) -> bool
    """Replace a file atomically if its content differs, keeping its owner and mode. Return whether it differed."""
    if _read(path) == content:
        return False
    links.make_dirs(os.path.dirname(path), 0o755)
    if os.path.exists(path):
        owner = files.ownership(path)
    else:  # this process owns a new file, and the service's user can read it
        owner = {"uid": -1, "gid": -1, "mode": 0o644}
    files.write_file(io.BytesIO(content), path, (owner["uid"], owner["gid"], owner["mode"]))
    return True
