# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A package manager for queries alone."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .deb.manager import Dpkg
from .rpm.manager import Rpm


def read_only_manager(is_rpm, run):
    # type: (bool, t.Callable[..., t.Any]) -> t.Union[Dpkg, Rpm]
    """Return rpm or dpkg, without the means to install anything."""
    manager_class = Rpm if is_rpm else Dpkg
    return manager_class(install=None, sleep=None, run=run)  # type: ignore[arg-type]
