# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A machine below a directory on which rpm has installed a package that rpmbuild made, and rpm's answers about it."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import gzip
import io
import os
import re
import stat
import sys

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rebuild as rpm_rebuild
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rpm_file

PACKAGES = os.path.join(os.path.dirname(__file__), *[os.pardir] * 4 + ["fixtures", "packages"])
REAL = os.path.abspath(os.path.join(PACKAGES, "influxdb-1.4.3-gzip.rpm"))
RPM2CPIO = """#!{python}
import gzip, os, sys
sys.path[:0] = {path!r}
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages.rpm import rpm_file
with open(sys.argv[1], "rb") as package:
    rpm_file.read_headers(package)
    content = gzip.GzipFile(fileobj=package).read()
getattr(sys.stdout, "buffer", sys.stdout).write(content)
"""


def header_of(path):
    with open(path, "rb") as stream:
        return rpm_file.read_headers(stream)[1]


def archive_of(path):
    """The archive of a package, as a stream."""
    with open(path, "rb") as package:
        rpm_file.read_headers(package)
        return io.BytesIO(gzip.GzipFile(fileobj=package).read())


def answer(header, query):
    """What rpm -q --qf prints of a package: %{TAG}, %|TAG?{...}| and [...] for each element of its lists."""
    values = dict(header, FILENAMES=paths(header), INSTALLTIME=[1510000000])

    def shown(text, number=0):
        def value(match):
            found = values.get(match.group(1), "(none)")
            return "{0}".format(found[number] if isinstance(found, list) else found)

        text = re.sub(r"%\|(\w+)\?\{(.*?)\}\|", lambda match: match.group(2) if match.group(1) in values else "", text)
        return re.sub(r"%\{(\w+)\}", value, text)

    def each(match):
        first = values.get(re.findall(r"%\{(\w+)\}", match.group(1))[0], ["(none)"])
        return "".join(shown(match.group(1), number) for number in range(len(first) if isinstance(first, list) else 1))

    return shown(re.sub(r"\[(.*?)\]", each, query, flags=re.DOTALL))


def paths(header):
    return [header["DIRNAMES"][index] + name for index, name in zip(header["DIRINDEXES"], header["BASENAMES"])]


class Node(object):
    """Call it as run_command."""

    def __init__(self, root, monkeypatch, package=REAL):
        self.root, self.header = str(root), header_of(package)
        for entry in rpm_file.entries(archive_of(package)):
            self.put(entry)
        programs = os.path.join(self.root, "programs")
        os.mkdir(programs)
        with open(os.path.join(programs, "rpm2cpio"), "w") as script:
            script.write(RPM2CPIO.format(python=sys.executable, path=sys.path))
            os.chmod(script.name, 0o755)
        monkeypatch.setattr(rpm_rebuild, "PATH", programs)
        self.answers = {}

    def put(self, entry):
        path = self.root + entry.path
        folder = path if stat.S_ISDIR(entry.mode) else os.path.dirname(path)
        if not os.path.isdir(folder):
            os.makedirs(folder)
        if stat.S_ISLNK(entry.mode):
            os.symlink(entry.content.read(), path)
        elif stat.S_ISREG(entry.mode):
            with open(path, "wb") as target:
                target.write(entry.content.read())
            os.chmod(path, stat.S_IMODE(entry.mode))

    def __call__(self, argv):
        if argv[0] in self.answers:
            return self.answers[argv[0]]
        if argv[:3] == ["rpm", "-q", "--qf"]:
            return Result(0, answer(self.header, argv[3].replace("\\n", "\n")), "")
        if argv[:2] == ["rpm", "-q"] and "--configfiles" in argv:
            return Result(0, "/etc/influxdb/influxdb.conf\n", "")
        return Result(0, "", "") if argv[0] == "rpm" else Result(127, "", "")

    def packages(self):
        return rpm_rebuild.Rpms(self, self.root, (self.root + "/var/cache/yum",))
