# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._container.compose_files import variables_of_images


@pytest.mark.parametrize("key", ["image:", '"image":', "'image':", "image :"])
def test_the_variables_of_an_image_are_found_however_its_key_is_written(key):
    text = "services:\n  db:\n    " + key + " influxdb:${TAG}\n    user: $OTHER\n"
    assert variables_of_images(text) == {"TAG"}
