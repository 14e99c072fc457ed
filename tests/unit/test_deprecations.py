# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The unit tests fail if the collection uses something that Python or a library has deprecated."""

import warnings

import pytest


def warn_in(module, category):
    warnings.warn_explicit("use another function", category, "example.py", 1, module)


@pytest.mark.parametrize("category", [DeprecationWarning, PendingDeprecationWarning])
def test_a_deprecation_in_our_code_is_an_error(category):
    with pytest.raises(category):
        warn_in("ansible_collections.dbfleet.upgrade.plugins.module_utils._text", category)
