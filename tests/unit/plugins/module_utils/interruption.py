# -*- coding: utf-8 -*-
# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Kills a function at each of its changes to the file system."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import itertools
import os
import uuid

CHANGES = ("rename", "link", "unlink", "remove", "mkdir", "rmdir")


class Killed(BaseException):
    """Every later change fails too, so that no handler tidies up."""


def is_killed(function, at):
    """Run a function until its change with this number, from 0. Return False if it made fewer."""
    numbers = itertools.count()
    originals = {name: getattr(os, name) for name in CHANGES}

    def counted(original):
        def call(*arguments, **options):
            if next(numbers) >= at:
                raise Killed()
            return original(*arguments, **options)

        return call

    for name in CHANGES:
        setattr(os, name, counted(originals[name]))
    try:
        function()
    except Killed:
        return True
    finally:
        for name in CHANGES:
            setattr(os, name, originals[name])
    return False


def each_kill(tmpdir, prepare, function):
    """Yield prepare(directory) after function(it) was killed at its first change, then at its second, and so on."""
    for at in itertools.count():
        made = prepare(tmpdir.mkdir("kill-{0}".format(at)))
        if not is_killed(lambda made=made: function(made), at):
            assert at > 1
            return
        yield made


def write_as_stray(paths):
    """Act as a server that starts during an interruption: create or extend files. Return their new contents."""
    written = []
    for path in paths:
        path.ensure().write_binary(path.read_binary() + uuid.uuid4().hex.encode("ascii"))
        written.append(path.read_binary())
    return written


def lost(expected, directories):
    """Return the contents with which no file in these directories begins."""
    present = [content for directory in directories for content in contents(directory).values()]
    return [content for content in expected if not any(other.startswith(content) for other in present)]


def contents(directory):
    """Return the content of each file by its relative path."""
    paths = [os.path.join(parent, name) for parent, _directories, names in os.walk(str(directory)) for name in names]
    found = {}
    for path in paths:
        with open(path, "rb") as source:
            found[os.path.relpath(path, str(directory))] = source.read()
    return found
