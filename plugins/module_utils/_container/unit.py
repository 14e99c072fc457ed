# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A container that a Quadlet file or a systemd unit creates at each start.

The image is found by searching the text of the unit's files for the repositories of the running and the staged images.
The files must name exactly one image, and an edit must lie in one file; it changes nothing but that reference or its
tag. A template is refused, and so is a unit that gives its container no name.

What a script or a shell would create cannot be seen. Then it is only known whether somebody else has edited the unit's
files since the container started.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import glob
import os
import re

from .. import _annotations as t  # noqa: F401
from .._host import own_files, procfs, restart, unit_files
from .._host.binding import Binding
from .._host.command import run_command
from .._host.files import digest_of
from .._host.store import make_dir, read_json, write_json
from .._runtime.container import Container  # noqa: F401
from .._runtime.engine import image_of, labels, name_of, pid_of
from . import probe_container, run_options, unit_command
from .comparison import Forecast
from .definition import Definition, require_writable, unsafe
from .reference import (
    DIGEST,
    REPOSITORY,
    TAG,
    Reference,  # noqa: F401
    parse,
)

CREATES = re.compile(r"(?m)^\s*Image\s*=|\b(docker|podman)\b.* (run|create)\b")
"""In the text of a unit that creates its container, and does not only start it."""
_PULLS = re.compile(r"(?i)pull[= ](always|newer)|(docker|podman) pull")
_REFERENCE = re.compile(
    r"""(?<![^\s="'])({0})((?::(?:{1}|\$\{{?\w+\}}?))?(?:@{2})?)(?![^\s"'\\])""".format(REPOSITORY, TAG, DIGEST)
)
"""A word that could be a reference. Its groups are the repository and the rest, whose tag may be a variable."""
SCRIPT_BYTES = 1 << 16
"""A program of this size or more is not taken for a script."""
LOGIN_UNITS = ("ssh.service", "sshd.service")

Place = collections.namedtuple("Place", ["path", "start", "end", "prefix"])
"""The span of a file that names the image. prefix: what precedes it in the reference if the span is only the tag."""


def find(container):
    # type: (dict[str, t.Any]) -> str
    """Return the unit that starts a container, or ""."""
    if not os.path.isdir("/run/systemd/system"):
        return ""
    if "PODMAN_SYSTEMD_UNIT" in labels(container):
        return labels(container)["PODMAN_SYSTEMD_UNIT"]
    start_command = _start_command_pattern(container)
    for unit in _units_with_command(start_command) + _units_with_process(start_command):
        if unit not in LOGIN_UNITS:
            return str(unit)
    return ""


def _start_command_pattern(container):
    # type: (dict[str, t.Any]) -> t.Pattern[str]
    """Return the pattern of a command that names a container, starts it, or runs its image without any name."""
    pattern = r"\b(docker|podman) ([^;]*(--name[= ]|\bstart (-\S+ )*){0}|run (?![^;]*--name)[^;]* {1}) "
    return re.compile(pattern.format(re.escape(name_of(container)), re.escape(image_of(container))))


def _units_with_command(start_command):
    # type: (t.Pattern[str]) -> list[str]
    """Return the active or failed services whose ExecStart matches, except those that a timer starts."""
    options = ["--state=active,activating,failed", "--property=Id,ExecStart,TriggeredBy"]
    shown = run_command(["systemctl", "show"] + options + ["*.service"]).out
    units = []
    for properties in shown.split("\n\n"):
        if start_command.search(properties) and not re.search(r"(?m)\.timer$", properties):
            units.append(unit_files.properties(properties)["Id"][0])
    return units


def _units_with_process(start_command):
    # type: (t.Pattern[str]) -> list[str]
    """Return the services in which a process with a matching command line runs, as a script's attached client does."""
    units = []
    for pid in procfs.pids():
        if start_command.search(" ".join(procfs.command_line(pid)) + " "):
            unit = procfs.service_unit(pid)
            if unit:
                units.append(unit)
    return units


def files_of(unit):
    # type: (str) -> list[str]
    """Return the unit's file or its Quadlet source, then their drop-ins, environment files and the script, if any."""
    names = "Id,SourcePath,FragmentPath,DropInPaths,EnvironmentFiles,ExecStart"
    shown = unit_files.properties(run_command(["systemctl", "show", "--property=" + names, unit]).out)
    source = unit_files.value(shown, "SourcePath")
    if source:
        paths = [source] + sorted(glob.glob(source + ".d/*.conf"))
    else:
        paths = [unit_files.value(shown, "FragmentPath")]
    paths += [path for path in unit_files.value(shown, "DropInPaths").split() if not path.startswith("/run/")]
    paths += unit_files.environment_files(shown, "")

    commands = " ".join(shown.get("ExecStart", []))
    paths += re.findall(r"--env-file[= ](/\S+)", commands)
    for program in re.findall(r"path=(/\S+)", commands):
        if os.path.isfile(program) and os.path.getsize(program) < SCRIPT_BYTES:
            paths.append(program)
    return [path for path in paths if os.path.isfile(path)]


def _statements(text):
    # type: (str) -> str
    """Blank the comments and descriptions, and keep all positions."""
    return re.sub(r"(?m)^[ \t]*([#;]|Description\s*=).*", lambda line: " " * len(line.group()), text)


def _places(texts, known):
    # type: (dict[str, str], list[Reference]) -> list[Place]
    """Return where some files name an image in the repository of a known reference, in the order of the text."""
    statements = {path: _statements(text) for path, text in texts.items()}
    places = set()  # type: set[Place]
    for path, text in statements.items():
        for word in _REFERENCE.finditer(text):
            repository, rest = word.groups()
            if not any(parse(repository).shares_repository(reference) for reference in known):
                continue
            variable = re.search(r"\$\{?(\w+)", rest)
            if variable:
                places.update(_assignments(statements, variable.group(1), repository + ":"))
            elif _has_image_tag(parse(word.group()), known) or text[: word.start()].endswith("\nImage="):
                places.add(Place(path, word.start(), word.end(), prefix=""))
    return sorted(places)


def _has_image_tag(word, known):
    # type: (Reference, list[Reference]) -> bool
    """Return whether a word has a digest, a full version or a known tag. influxdb:influxdb is a user and a group."""
    known_tags = [reference.tag or "latest" for reference in known]
    return word.is_fixed or word.tag in known_tags


def _assignments(statements, variable, prefix):
    # type: (dict[str, str], str, str) -> list[Place]
    """Return the places of the values that some files assign to the variable of a tag."""
    pattern = r"""\b{0}=["']?([\w.:@-]+)""".format(variable)
    places = []
    for path, text in statements.items():
        for assignment in re.finditer(pattern, text):
            places.append(Place(path, assignment.start(1), assignment.end(1), prefix))
    return places


class Unit(Definition):
    """paths: the result of files_of(). known: the references that the files may have, besides the container's."""

    def __init__(self, container, described, unit, paths, known):
        # type: (Container, dict[str, t.Any], str, list[str], list[str]) -> None
        super(Unit, self).__init__(container, described)
        self.unit = unit
        self.files = paths
        self._known = [parse(reference) for reference in known + [image_of(described)]]
        text = _statements("".join(self._texts().values()))
        self.pulls = bool(_PULLS.search(text))

        main_file = paths[0]
        is_quadlet = main_file.endswith(".container")
        if "--name" not in text and not is_quadlet:
            problem = "{0} gives its container another name at each start".format(unit)
            raise unsafe(problem, "add --name to its command, and restart it")
        if "@." in os.path.basename(main_file):
            problem = "{0} is a template, which other instances share".format(main_file)
            raise unsafe(problem, "give this instance a unit file of its own")

    def _texts(self):
        # type: () -> dict[str, str]
        return {path: procfs.read_text(path) for path in self.files}

    def reference(self):
        # type: () -> str
        texts = self._texts()
        references = set()
        for place in _places(texts, self._known):
            references.add(place.prefix + texts[place.path][place.start : place.end])
        if len(references) != 1:
            named = " and ".join(sorted(references)) or "no image with a tag"
            problem = "The files of {0} name {1}".format(self.unit, named)
            remedy = "write only {0}, with its tag, in {1}".format(image_of(self.described), self.files[0])
            raise unsafe(problem, remedy)
        return references.pop()

    def edits(self, reference):
        # type: (str) -> dict[str, str]
        texts = self._texts()
        if self.reference() == reference:
            return {}
        edited = {}  # type: dict[str, str]
        for place in reversed(_places(texts, self._known)):  # from the end, so that the other positions stay right
            is_second_file = bool(edited) and place.path not in edited
            if is_second_file or not reference.startswith(place.prefix):
                problem = "The image of {0} is spread over several places".format(self.unit)
                raise unsafe(problem, "write it whole, in one file")
            require_writable(place.path)
            text = edited.get(place.path, texts[place.path])
            edited[place.path] = text[: place.start] + reference[len(place.prefix) :] + text[place.end :]
        return edited

    def forecast(self, running):
        # type: (dict[str, t.Any]) -> Forecast
        """Describe the container of the unit's command. Without such a command, name the files that were edited."""
        invocations = unit_command.creating(self.engine, self.unit)
        usage = self.engine.call(["run", "--help"]) if invocations else ""
        defined = parse(self.reference())
        # The last one counts, because earlier ones may use the same image to prepare something.
        for invocation in reversed(invocations):
            command = run_options.parse(invocation.words, usage)
            if parse(command.image).shares_repository(defined):
                described = probe_container.of_command(
                    self.container, command, running["Image"], invocation.environ, invocation.directory
                )
                return Forecast(described, [])
        return Forecast({}, ["whatever was edited in " + path for path in self._edited_since_start(running)])

    def _edited_since_start(self, running):
        # type: (dict[str, t.Any]) -> list[str]
        """Return the files that somebody else has edited since the container started; none if it does not run."""
        first_process = procfs.process(pid_of(running))
        if not first_process:
            return []
        own_edits = read_json(self._own_edits_path())
        script_inputs = unit_command.inputs_of_script("\n".join(self._texts().values()))
        edited = []
        for path in sorted(set(self.files + script_inputs)):
            if not restart.is_newer(path, first_process.started) or own_files.is_own(path):
                continue
            if own_edits.get(path) != digest_of(path):
                edited.append(path)
        return edited

    def _own_edits_path(self):
        # type: () -> str
        return Binding.of(self.container.selection).edits_path

    def set_image(self, reference):
        # type: (str) -> None
        """Edit the image, and record that edit as our own, unless somebody else has edited the same file."""
        edits = self.edits(reference)
        edited_by_others = self._edited_since_start(self.container.inspect())
        only_ours = set(edits).difference(edited_by_others)
        super(Unit, self).set_image(reference)
        if only_ours:
            make_dir(os.path.dirname(self._own_edits_path()))
            write_json(self._own_edits_path(), {path: digest_of(path) for path in only_ours})
