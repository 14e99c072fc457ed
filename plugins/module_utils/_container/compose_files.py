# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Searches the text of a Compose project's files. Each result is a candidate, which Compose confirms or rejects."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import re

from .. import _annotations as t  # noqa: F401
from .._host import procfs, unit_files
from .reference import parse

_FILE_NAME = re.compile(r"""(?<![^\s"'\[,=])[\w./@+-]*(?:\.ya?ml|\.env)(?![^\s"'\],}])""")
_VARIABLE = re.compile(r"\$\$|\$\{([A-Za-z_]\w*)(?::?-([^${}]*)\}|\})?|\$([A-Za-z_]\w*)")
"""An escaped dollar, or the use of a variable. Its groups: the name in braces, its default, the name without braces."""
_BEFORE_IMAGE = re.compile(r"image|[=&]|^\s*$|^\w+:")
"""What precedes an image in its line: the key, an assignment, an anchor, nothing at all, or a key of the top level."""


def _statements(text):
    # type: (str) -> str
    """Return a text without its comments."""
    return re.sub(r"(?m)(^|\s)#.*", "", text)


def with_included(paths, variables):
    # type: (list[str], dict[str, str]) -> list[str]
    """Return the paths that exist, the YAML and environment files that they name, and the .env beside each of these.

    variables: those of the start script.
    """
    files = [path for path in paths if os.path.isfile(path)]
    for path in files:  # the list grows
        directory = os.path.dirname(path)
        known = assigned_variables(files + [os.path.join(directory, ".env")])
        known.update(variables)
        text = _interpolated(_statements(procfs.read_text(path)), known)
        for name in _FILE_NAME.findall(text) + [".env"]:
            other = os.path.normpath(os.path.join(directory, name))
            if other not in files and os.path.isfile(other):
                files.append(other)
    return files


def assigned_variables(paths):
    # type: (list[str]) -> dict[str, str]
    """Return the variables of the environment files among some paths."""
    return unit_files.script_variables([path for path in paths if not path.endswith((".yml", ".yaml"))])


def _interpolated(text, variables):
    # type: (str, dict[str, str]) -> str
    """Return a text with each variable replaced by its value, or else by its default, or else by nothing."""

    def value_of(use):
        # type: (t.Match[str]) -> str
        braced_name, default, bare_name = use.groups()
        value = variables.get(braced_name or bare_name)
        if value:
            return value
        return default or ""

    return _VARIABLE.sub(value_of, text)


def variables_in(text):
    # type: (str) -> set[str]
    """Return the names of the variables that a text uses."""
    names = {braced or bare for braced, _default, bare in _VARIABLE.findall(_statements(text))}
    return names.difference([""])


def variables_of_images(text):
    # type: (str) -> set[str]
    """Return the names of the variables that the image lines of a text use."""
    image_lines = re.findall(r"""\bimage["']? *:.*""", _statements(text))
    return variables_in("\n".join(image_lines))


def candidates(text, old, new):
    # type: (str, str, str) -> t.Iterator[str]
    """Yield the text with one occurrence of a reference, of its tag or of its version replaced."""
    replacements = [
        (old, new),
        (_after_repository(old), _after_repository(new)),
        (_tag_without_variant(old), _tag_without_variant(new)),
    ]
    for before, after in replacements:
        if not before or not after or before == after:
            continue
        for place in re.finditer(r"(?<![\w./]){0}(?![\w./:])".format(re.escape(before)), text):
            line_start = text[: place.start()].rpartition("\n")[2]
            if "#" not in line_start and _BEFORE_IMAGE.search(line_start):
                yield text[: place.start()] + after + text[place.end() :]


def _after_repository(reference):
    # type: (str) -> str
    """Return a reference's tag and digest, without the separator before them."""
    return reference[len(parse(reference).repository) + 1 :]


def _tag_without_variant(reference):
    # type: (str) -> str
    return str(parse(reference).tag.partition("-")[0])
