# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A mypy plugin that reports record.get("misspelled") on a TypedDict. mypy itself only checks record["key"]."""

from mypy.nodes import StrExpr
from mypy.plugin import Plugin
from mypy.plugins.default import typed_dict_get_callback
from mypy.types import TypedDictType


def check_get(context):
    for key in context.args[0]:
        if isinstance(context.type, TypedDictType) and isinstance(key, StrExpr) and key.value not in context.type.items:
            context.api.msg.typeddict_key_not_found(context.type, key.value, key)
    return typed_dict_get_callback(context)


class RecordKeys(Plugin):
    def get_method_hook(self, fullname):
        return check_get if fullname == "typing.Mapping.get" else None


def plugin(version):
    return RecordKeys
