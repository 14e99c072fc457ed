# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Declares a role's variables and facts as typed attributes, so that mypy checks the steps that use them."""

from __future__ import annotations

import copy
import json
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, ClassVar, Generic, TypeVar

from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils._errors import FleetError
from .._records import Facts
from .host import Host

T = TypeVar("T")
S = TypeVar("S", bound="Scope")

REQUIRED: Any = object()
"""The default of a variable that has none: reading it is an error while it is undefined."""


def text(value: Any) -> str:
    return "" if value is None else str(value)


def flag(value: Any) -> bool:
    """Convert one of Ansible's booleans. Anything else is an error, so that a typo cannot turn off a check."""
    return bool(boolean(value))


def optional_flag(value: Any) -> bool | None:
    """Return None if the user has not decided."""
    if value is None:
        return None
    return flag(value)


def raw(value: Any) -> Any:
    return value


class Setting(Generic[T]):
    """A variable that the user sets. convert types it, because -e name=value passes text.

    Its name is the scope's prefix and the attribute's name, unless one is given.
    """

    def __init__(self, convert: Callable[[Any], T], name: str = "", default: Any = REQUIRED) -> None:
        self._convert = convert
        self._name = name
        self.default = default

    def __set_name__(self, owner: type, attribute: str) -> None:
        self._attribute = attribute

    def name_in(self, scope: type[Scope]) -> str:
        """Return the name of the Ansible variable."""
        if self._name:
            return self._name
        return scope.prefix + self._attribute

    def __get__(self, scope: Scope, owner: type[Scope]) -> T:
        name = self.name_in(owner)
        value = scope.variables.get(name, self.default)
        if value is REQUIRED:
            raise FleetError(scope.undefined.format(name))
        if value is self.default:  # which all instances of the scope share
            value = copy.deepcopy(value)
        try:
            return self._convert(value)
        except (TypeError, ValueError):
            raise FleetError(
                f"The value of {name} is not valid", remedy="see the role's reference for its type"
            ) from None


class Fact(Setting[T]):
    """A fact that steps set for later tasks. Assign a new value: a change in place is not published."""

    def __init__(self, initial: T = REQUIRED, name: str = "") -> None:
        super().__init__(raw, name, initial)

    def __set__(self, scope: Scope, value: T) -> None:
        name = self.name_in(type(scope))
        scope.host.set(**{name: value})


class LargeFact(Fact[T]):
    """A fact that grows with the fleet. Steps read a copy in JSON, because Ansible renders every item on each read."""

    def __set__(self, scope: Scope, value: T) -> None:
        super().__set__(scope, value)
        scope.host.set(**{self._json_name(type(scope)): json.dumps(value, default=str)})

    def __get__(self, scope: Scope, owner: type[Scope]) -> T:
        if encoded := scope.variables.get(self._json_name(owner)):
            return json.loads(encoded)
        return super().__get__(scope, owner)  # a playbook has set the fact itself

    def _json_name(self, scope: type[Scope]) -> str:
        return f"__{self.name_in(scope)}_json"


class Scope:
    """The settings and facts that share a prefix."""

    prefix: ClassVar[str]
    undefined: ClassVar[str] = "The variable {} is not defined"

    def __init__(self, host: Host) -> None:
        self.host = host

    @property
    def variables(self) -> Facts:
        return self.host.variables

    @classmethod
    def declared(cls) -> Iterator[tuple[str, Setting[Any]]]:
        """Yield the name and declaration of each setting and fact, including the inherited ones."""
        attributes: dict[str, object] = {}
        for base in reversed(cls.__mro__):
            attributes.update(vars(base))
        for attribute in attributes.values():
            if isinstance(attribute, Setting):
                yield attribute.name_in(cls), attribute

    def reset(self) -> None:
        """Give every fact its initial value. Of several runs in one playbook, none may see an earlier one's results."""
        initial_values = {name: variable.default for name, variable in self.declared() if isinstance(variable, Fact)}
        self.host.set(**initial_values)


@dataclass(frozen=True)
class Role(Generic[S]):
    """The steps that a role's tasks can name as ROLE.FUNCTION. What a step returns is added to its task's result."""

    name: str
    scope: type[S]
    steps: Sequence[Callable[[S], Facts | None]]
