# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Converts Ansible's values to built-in types, strips control characters and masks secrets.

Reports quote the output of broken hosts. It is sanitized here once, for all renderers.

A secret is recognized by its name or its place: a key or an assignment whose name contains one of _SECRET_WORDS, the
password of a URL, an Authorization header, or InfluxDB's query parameter p. The secrets themselves are not known here,
so one that stands alone in a message is not masked.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Any

MASK = "***"

# The nodes of a fleet repeat the same keys and messages.
_CACHED_TEXTS = 16384

_SECRET_WORDS = "password|passwd|passphrase|secret|token"
_SECRET_KEY = re.compile(_SECRET_WORDS, re.IGNORECASE)
# name = value and name: value, as in configuration files, environments and headers; an empty value is no secret.
_SECRET_TEXT = re.compile(
    rf"""([\w.-]*(?:{_SECRET_WORDS})[\w.-]*["']?[ \t]*[:=][ \t]*)("[^"\n]+"|'[^'\n]+'|[^\s"',;&]+)""", re.IGNORECASE
)
_SECRET_URL = re.compile(r"(://[^/\s:@]*:)[^/\s@]+(?=@)")
_SECRET_HEADER = re.compile(r"(Authorization[\"']?\s*[:=]\s*[\"']?(?:Basic|Bearer|Token)\s+)[^\s\"']+", re.IGNORECASE)
# The password parameter of InfluxDB 1.x.
_SECRET_QUERY = re.compile(r"([?&]p=)[^&\s\"']+")

# Terminal escape sequences (ECMA-48: CSI, OSC and two-character ones).
_ANSI = re.compile(r"\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b]*(?:\x07|\x1b\\)?|[ -/]*[0-~])|\x9b[0-?]*[ -/]*[@-~]")
# Control characters, which XML 1.0 forbids in any form.
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")
# Surrogates (invalid UTF-8), bidirectional overrides and noncharacters.
_UNSAFE = re.compile(r"[\ud800-\udfff\u202a-\u202e\u2066-\u2069\ufffe\uffff]")


@lru_cache(maxsize=_CACHED_TEXTS)
def clean(text: str) -> str:
    """Strip escape sequences and control characters, and replace unsafe characters with U+FFFD."""
    text = "".join(text)  # a built-in str, even from one of Ansible's subclasses
    if text.isprintable():
        return text
    text = _ANSI.sub("", text)
    text = _CONTROL.sub("", text)
    return _UNSAFE.sub("\ufffd", text)


def to_builtin(value: Any) -> Any:
    """Convert a value to the built-in types that json.dumps accepts on every ansible-core."""
    if isinstance(value, str):
        return clean(value)
    if value is None or isinstance(value, bool):
        return value
    if isinstance(value, int):
        return int(value)
    if isinstance(value, float):
        return float(value) if math.isfinite(value) else None
    if isinstance(value, Mapping):
        return {clean(str(key)): to_builtin(entry) for key, entry in value.items()}
    if isinstance(value, (bytes, bytearray)):
        return clean(value.decode("utf-8", "surrogateescape"))
    if isinstance(value, Iterable):
        return [to_builtin(entry) for entry in value]
    return clean(str(value))


def without_secrets(value: Any) -> Any:
    """Mask the values of secret-like keys, and such settings inside text."""
    if isinstance(value, str):
        return _mask_text(value)
    if isinstance(value, dict):
        return {key: _mask_entry(key, entry) for key, entry in value.items()}
    if isinstance(value, list):
        return [without_secrets(entry) for entry in value]
    return value


def _mask_entry(key: str, value: Any) -> Any:
    """Mask the whole value of a secret-like key, unless it is empty or a boolean."""
    if not _names_a_secret(key):
        return without_secrets(value)
    if value is None or value == "" or isinstance(value, bool):
        return value
    return MASK


@lru_cache(maxsize=_CACHED_TEXTS)
def _names_a_secret(text: str) -> bool:
    return bool(_SECRET_KEY.search(text))


@lru_cache(maxsize=_CACHED_TEXTS)
def _mask_text(text: str) -> str:
    text = _SECRET_HEADER.sub(rf"\g<1>{MASK}", text)
    text = _SECRET_URL.sub(rf"\g<1>{MASK}", text)
    text = _SECRET_QUERY.sub(rf"\g<1>{MASK}", text)
    if not _names_a_secret(text):  # far cheaper than _SECRET_TEXT
        return text
    return _SECRET_TEXT.sub(rf"\g<1>{MASK}", text)
