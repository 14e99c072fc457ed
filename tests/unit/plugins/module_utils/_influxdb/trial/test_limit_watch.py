# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the log of a trial server shows about the limits of the service."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.limit_watch import (
    LimitReached,
    LimitWatch,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._influxdb.trial.service_limits import (
    ADDRESS_SPACE,
    DATA,
    FILE_SIZE,
    OPEN_FILES,
    UNLIMITED,
    Limit,
)

TRIAL_MEMORY = 1000


def watched(tmpdir, log, limits):
    tmpdir.join("log").write(log)
    watch = LimitWatch(limits, TRIAL_MEMORY, str(tmpdir.join("log")))
    watch.check_log()
    return watch


@pytest.mark.parametrize(
    "kind, amount, log",
    [
        (OPEN_FILES, 30, "Too many open files\n"),
        (FILE_SIZE, 999, "file too large\n"),
        (FILE_SIZE, 2, "a\n"),
        (DATA, TRIAL_MEMORY - 1, "out of memory\n"),
        (ADDRESS_SPACE, 999, "cannot allocate memory\n"),
    ],
)
def test_a_limit_is_named_only_if_the_service_has_it(tmpdir, kind, amount, log):
    watched(tmpdir, log, {kind: Limit(UNLIMITED, UNLIMITED, "the unit")})
    with pytest.raises(LimitReached, match="limit on {0} is too low: {1}".format(kind.label, amount)):
        watched(tmpdir, log, {kind: Limit(amount, amount, "the unit")})


def test_the_memory_limit_of_the_trial_is_not_blamed_on_the_service(tmpdir):
    watched(tmpdir, "out of memory\n", {DATA: Limit(TRIAL_MEMORY, TRIAL_MEMORY, "the unit")})


@pytest.mark.parametrize(
    "log, expected",
    [
        ('msg="Failed to open shard" db_shard_id=7 error="open /proc/self/fd/5/WAL: no"\n', {"7": "open WAL: no"}),
        ("Failed to open shard: 3: no\n", {"3": "Failed to open shard: 3: no"}),
        ("failed to open shard\n", {"": "failed to open shard"}),
        ("failed to open shard", {}),
    ],
)
def test_complete_lines_name_the_shards_that_did_not_open(tmpdir, log, expected):
    assert watched(tmpdir, log, {}).unopened == expected
