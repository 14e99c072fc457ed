# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reports what a conversion to InfluxDB 2, or its rollback, leaves behind. It changes nothing.

With source, it describes the running 1.x and the paths that 2.x is to have. With backup_dir, it lists the metadata that
a rollback would lose or revert. With read_back too, it compares the API of 2.x with the metadata of 1.x instead.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

from .. import _annotations as t  # noqa: F401
from .._influxdb.conversion import inspection, read_back

REQUIRED_PATH = {"type": "path", "required": True}
REQUIRED_TEXT = {"type": "str", "required": True}
SOURCE = dict(
    meta_dir=REQUIRED_PATH,
    data_dir=REQUIRED_PATH,
    wal_dir=REQUIRED_PATH,
    program=REQUIRED_PATH,
    config=REQUIRED_PATH,
    service=REQUIRED_TEXT,
    url=REQUIRED_TEXT,
    certificate={"type": "path"},
    username={"type": "str"},
    password={"type": "str", "no_log": True},
    timeout={"type": "int", "default": 30},
)
CONNECTION = {"url": REQUIRED_TEXT, "certificate": {"type": "path"}, "timeout": {"type": "int", "default": 30}}
ARGUMENTS = dict(
    bolt_path=REQUIRED_PATH,
    sqlite_path=REQUIRED_PATH,
    data_dir=REQUIRED_PATH,
    wal_dir=REQUIRED_PATH,
    backup_dir={"type": "path"},
    restore={"type": "bool", "default": False},  # the rollback restores the snapshot
    downgrade_to={"type": "str"},  # the version, if the rollback undoes an upgrade from outside
    token={"type": "str", "no_log": True},  # the operator token, which a rollback keeps even if it is hashed
    period={"type": "int", "default": 604800},  # a measurement with a point in these last seconds is in use
    read_back={"type": "dict", "options": CONNECTION},
    source={"type": "dict", "options": SOURCE},
)
SPEC = {"argument_spec": ARGUMENTS, "required_one_of": [("source", "backup_dir")]}  # type: dict[str, t.Any]


def execute(params, _check_mode):
    # type: (dict[str, t.Any], bool) -> dict[str, t.Any]
    """Inspect the source of a conversion, read a conversion back, or else report what a rollback would lose."""
    if params["source"]:
        return dict(inspection.before_conversion(params), changed=False)
    if params["read_back"]:
        return {"changed": False, "differences": read_back.of_conversion(params)}
    return dict(inspection.rollback_losses(params), changed=False)
