# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A pytest plugin that counts the skipped tests by reason, and fails the run if a reason is not listed here.

It also runs on Python 2.7.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re
from collections import Counter

DOES_NOT_APPLY = [
    r"only for (data nodes|database nodes|load balancers)",
    r"later versions trust no result",
    r"a Python this old cannot load authorities .*",
    r"1\.12\.4 truncates the points that it sends over UDP",
    r"recorded with the lab's own packages",
    r"only for make replays",
]
"""The test has no meaning for this host or version."""
OPTIONAL = [
    r"needs .* in (DBFLEET_BINARIES|DBFLEET_INFLUXDB_CLUSTER|DBFLEET_LAB_PACKAGES|HISTORY)",
    r"needs DBFLEET_LAB_ENGINES=1 and DBFLEET_LAB_IMAGES",
    r"needs InfluxDB 1\.12 on both sides",
    r"needs Chromium and chromedriver",
    r"needs a second file system",
    r"no time zones are installed",
]
"""The test needs something that no target installs."""
PROVIDABLE = {
    "root": r"needs root",
    "tools": r"needs (apt|dpkg|dpkg-deb|gpg|rpm|rpmbuild)",
    "images": r"DBFLEET_LAB_IMAGES has no .*",
}
"""Expected only while the run lacks the thing. A target lists what it has installed in DBFLEET_PROVIDED."""

counts = Counter()


def is_expected(reason):
    provided = os.environ.get("DBFLEET_PROVIDED", "").split()
    if os.geteuid() == 0:
        provided.append("root")
    lacking = [pattern for name, pattern in PROVIDABLE.items() if name not in provided]
    return any(re.match(pattern + "$", reason) for pattern in DOES_NOT_APPLY + OPTIONAL + lacking)


def pytest_runtest_logreport(report):
    if report.skipped and not hasattr(report, "wasxfail"):
        _file, _line, message = report.longrepr
        reason = re.sub("^Skipped: ", "", message)
        counts[reason] += 1


def pytest_collectreport(report):
    """Count a file that is skipped as a whole."""
    pytest_runtest_logreport(report)


def pytest_sessionfinish(session):
    if session.exitstatus == 0 and not all(map(is_expected, counts)):
        session.exitstatus = 1


def pytest_terminal_summary(terminalreporter):
    for reason, count in counts.most_common():
        terminalreporter.write_line("Skipped {0}: {1}".format(count, reason))
    for reason in counts:
        if not is_expected(reason):
            terminalreporter.write_line(
                "FAILED: unexpected skip: {0}. Provide what the test needs, "
                "or list the reason in tests/tools/pytest_plugins/skips.py".format(reason)
            )
