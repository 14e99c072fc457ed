# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import fcntl
import os
import resource

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.descriptors import readable


def test_a_high_descriptor_is_readable_once_it_has_input_or_has_ended():
    limits = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(limits[0], 2048), limits[1]))
    reader, writer = os.pipe()
    high = fcntl.fcntl(reader, fcntl.F_DUPFD, 1500)
    try:
        assert readable([high], 0.01) == []
        os.write(writer, b"x")
        assert readable([high]) == [high]
        os.read(high, 1)
        os.close(writer)
        with os.fdopen(reader) as stream:
            assert set(readable([high, stream], 0)) == {high, stream}
    finally:
        os.close(high)
        resource.setrlimit(resource.RLIMIT_NOFILE, limits)
