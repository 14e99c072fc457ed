# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Folds what the nodes of a large fleet have in common, so that the exceptions stand out.

Texts are alike if they differ only in numbers and in their node's name. Versions count as words. A group shows the
text of its first node, and says so if another node's text differs. Items of different kinds, such as findings with
different ids, are never folded. Many rare variants of one kind share a group, which bounds the output.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Hashable, Iterable, Sequence, Sized
from functools import lru_cache
from typing import Generic, NamedTuple, TypeVar

from .._records.plan import PlanEntry, PlanFinding
from .records import Line, PlanEntryReport, PlanFindingReport

Item = TypeVar("Item")
_Finding = TypeVar("_Finding", PlanFinding, PlanFindingReport)
_Entry = TypeVar("_Entry", PlanEntry, PlanEntryReport)

SMALL_FLEET = 20
"""Up to this many nodes, nothing is folded."""

# A variant is rare if less than this share of its kind's nodes have it.
_RARE_SHARE = 0.1
_MAX_RARE_VARIANTS = 3
_MAX_LINES = 40

# A word that contains a digit and is not a version.
_NUMBER = re.compile(r"(?<![\w.-])(?!\d+\.\d+\.\d+(?!\.?\d))[a-zA-Z_.-]*\d[\w.-]*")
_UNIT = re.compile(r"# (?:bytes?|[kKMGT]i?B|ms|s|seconds?|min|minutes?|h|hours?|days?)\b")
_NUMBER_LIST = re.compile(r"#(?:[, ]+#)+")
_PLURAL = re.compile(r"(# [a-z]+)s\b")


class Trait(NamedTuple):
    """What decides an item's group."""

    kind: Hashable
    text: str
    nodes: Sequence[str]


class Group(Generic[Item]):
    """Items that are shown as one."""

    def __init__(self, members: Sequence[tuple[Item, Trait]]) -> None:
        self.items = [item for item, _trait in members]
        self.first = self.items[0]
        self.varies = len({trait.text for _item, trait in members}) > 1
        names: list[str] = []
        for _item, trait in members:
            names += trait.nodes
        self.nodes = list(dict.fromkeys(names))

    def example(self, text: str | None) -> str:
        """Return a text of the first item, marked as an example unless it holds for all."""
        if not text or not self.varies:
            return text or ""
        return f"{text.rstrip('.')} (example from {self.nodes[0] or 'the run'}; the others vary)"


def is_large(nodes: Sized) -> bool:
    """Return whether a fleet is folded."""
    return len(nodes) > SMALL_FLEET


@lru_cache(maxsize=16384)
def without_numbers(text: str) -> str:
    """Return a text with # in place of each number, amount or list of them."""
    text = _NUMBER.sub("#", text)
    text = _UNIT.sub("#", text)
    text = _NUMBER_LIST.sub("#", text)
    return _PLURAL.sub(r"\1", text)


def _shape(trait: Trait) -> str:
    """Return what texts that are alike have in common."""
    text = trait.text
    if trait.nodes and trait.nodes[0] and trait.nodes[0] in text:
        words = re.split(r"([\w.-]*\w)", text)
        text = "".join("#" if word == trait.nodes[0] else word for word in words)
    return without_numbers(text)


def groups(items: Iterable[Item], trait_of: Callable[[Item], Trait]) -> list[Group[Item]]:
    """Group the items that are alike. Kinds keep their order."""
    kinds: dict[Hashable, list[tuple[Item, Trait]]] = {}
    for item in items:
        trait = trait_of(item)
        kinds.setdefault(trait.kind, []).append((item, trait))
    found = []
    for members in kinds.values():
        found += _variants(members)
    return found


def _variants(members: Sequence[tuple[Item, Trait]]) -> list[Group[Item]]:
    """Group the items of one kind, the rare variants first."""
    by_shape: dict[str, list[tuple[Item, Trait]]] = {}
    for item, trait in members:
        by_shape.setdefault(_shape(trait), []).append((item, trait))

    common_from = _RARE_SHARE * len(Group(members).nodes)
    common = []
    rare = []
    rare_members = []
    for variant in by_shape.values():
        group = Group(variant)
        if len(group.nodes) >= common_from:
            common.append(group)
        else:
            rare.append(group)
            rare_members += variant
    if len(rare) > _MAX_RARE_VARIANTS:
        rare = [Group(rare_members)]
    return [*rare, *common]


def line_trait(text: str, nodes: Sequence[str]) -> Trait:
    """Return the trait of a text that has no id. Its first word stands for its kind."""
    first_word = text.partition(" ")[0]
    return Trait(_shape(Trait(None, first_word, nodes)), text, nodes)


def lines(entries: Sequence[Line]) -> list[Line]:
    """Fold the lines that are alike."""
    alike = groups(entries, lambda entry: line_trait(entry["text"], entry["nodes"]))
    if len(alike) > _MAX_LINES:  # the first words are names, such as those of clients or files
        alike = groups(entries, lambda entry: Trait(None, entry["text"], entry["nodes"]))
    return [{"nodes": group.nodes, "text": group.example(group.first["text"])} for group in alike]


def texts(nodes_by_text: dict[str, list[str]]) -> dict[str, list[str]]:
    """Fold texts, each of which has its nodes."""
    entries = lines([{"text": text, "nodes": nodes} for text, nodes in nodes_by_text.items()])
    return {entry["text"]: entry["nodes"] for entry in entries}


def findings(entries: Iterable[_Finding]) -> list[Group[_Finding]]:
    """Group findings. Those of the fewest nodes come first."""
    return sorted(groups(entries, _finding_trait), key=lambda group: len(group.nodes))


def _finding_trait(finding: _Finding) -> Trait:
    node = finding["node"] or ""
    kind = (finding["id"], finding["severity"], finding["accepted"], bool(node))
    return Trait(kind, f"{finding['message']} {finding['remedy']}", [node])


def plan_entries(entries: Iterable[_Entry]) -> list[Group[_Entry]]:
    """Group a plan's nodes: the refused ones first, then the smallest groups."""
    alike = groups(entries, _entry_trait)
    return sorted(alike, key=lambda group: (group.first["state"] != "refused", len(group.nodes)))


def _entry_trait(entry: _Entry) -> Trait:
    kind = (entry["state"], entry["from"], entry["to"], entry["path"], entry["one_way"])
    return Trait((kind, bool(entry["reason"])), entry["reason"] or "", [entry["name"] or "?"])
