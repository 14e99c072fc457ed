# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The names of the module typing, also on the nodes whose Python lacks some or all of them.

Only type comments read most of them, and ruff does not. So their imports have "noqa: F401".
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import sys

__all__ = [
    'IO',
    'Any',
    'BinaryIO',
    'Callable',
    'Collection',
    'Container',
    'Dict',
    'Final',
    'FrozenSet',
    'Generator',
    'Iterable',
    'Iterator',
    'List',
    'Mapping',
    'Match',
    'Optional',
    'Pattern',
    'Sequence',
    'Set',
    'Tuple',
    'Type',
    'TypedDict',
    'Union',
]

if sys.version_info >= (3, 8):
    from typing import (
        IO,
        Any,
        BinaryIO,
        Callable,
        Collection,
        Container,
        Dict,
        Final,
        FrozenSet,
        Generator,
        Iterable,
        Iterator,
        List,
        Mapping,
        Match,
        Optional,
        Pattern,
        Sequence,
        Set,
        Tuple,
        Type,
        TypedDict,
        Union,
    )
else:

    class _Placeholder:
        """Accepts the subscript of an alias, such as Dict[str, Any]."""

        def __getitem__(self, _parameters):
            return self

    Any = BinaryIO = Callable = Generator = IO = Match = Optional = Pattern = Type = Union = _Placeholder()
    Collection = Container = Dict = Final = FrozenSet = Iterable = Iterator = List = Mapping = Sequence = Set = (
        Tuple
    ) = Any

    def TypedDict(name, _fields, total=True):
        return type(name, (dict,), {})
