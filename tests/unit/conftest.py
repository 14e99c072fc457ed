# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make the tests repeatable: the same examples on every run, no shared state, no time limits."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import gc
import sys

import pytest
from hypothesis import HealthCheck, settings

settings.register_profile(
    "repeatable", derandomize=True, database=None, deadline=None, suppress_health_check=[HealthCheck.too_slow]
)
settings.load_profile("repeatable")


def pytest_configure(config):
    # Not in pyproject.toml, which the pytest of Python 2.7 does not read.
    config.addinivalue_line("markers", "slow: a unit test that takes seconds, which make check leaves out")


def pytest_collection_finish():
    """Keep the garbage collector from scanning the collected tests again and again."""
    if hasattr(gc, "freeze"):
        gc.freeze()


@pytest.fixture(autouse=True)
def forget_secrets():
    """ansible-core 2.22 masks one test's passwords in all later output of the process."""
    secrets = sys.modules.get("ansible.module_utils._internal._secrets")
    if secrets:
        vars(secrets._secret_masker).update(vars(secrets.SecretMasker()))
