# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The names of the module typing, also on the nodes whose Python lacks some or all of them.

Import this file whole, as t. Ansible looks up each imported name again for every file that it packs, and sorts all
pending names before each lookup. This name sorts first, so it is found once. Listing its contents in each import
would almost double the time to build a payload.

ruff does not read type comments. An import that only they use needs "noqa: F401".
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import sys

__all__ = [
    "IO",
    "Any",
    "BinaryIO",
    "Callable",
    "Collection",
    "Container",
    "Dict",
    "Final",
    "FrozenSet",
    "Generator",
    "Iterable",
    "Iterator",
    "List",
    "Mapping",
    "Match",
    "Optional",
    "Pattern",
    "Sequence",
    "Set",
    "Tuple",
    "TypedDict",
    "Union",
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
        TypedDict,
        Union,
    )
else:

    class _Placeholder:
        """Accepts the subscript of an alias, such as Dict[str, Any]."""

        def __getitem__(self, _parameters):
            return self

    IO = Any = BinaryIO = Callable = Collection = Container = Dict = Final = FrozenSet = Generator = _Placeholder()
    Iterable = Iterator = List = Mapping = Match = Optional = Pattern = Sequence = Set = Tuple = Union = _Placeholder()

    def TypedDict(name, _fields, total=True):
        return type(name, (dict,), {})
