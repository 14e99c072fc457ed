# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A container that a Quadlet file or a systemd unit creates at each start."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import glob
import os
import re

from .._host import procfs, restart, unit_files
from .._host.command import run_command
from .._host.files import digest_of
from .._host.store import read_json, write_json
from .._runtime.engine import image_of, labels, name_of, pid_of
from . import probe_container, run_options, unit_command
from .comparison import Forecast
from .definition import Definition, require_writable, unsafe
from .reference import DIGEST, REPOSITORY, TAG, parse

try:
    from typing import Any, Dict, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

CREATES = re.compile(r"(?m)^\s*Image\s*=|\b(docker|podman)\b.* (run|create)\b")
WORD = re.compile(
    r"""(?<![^\s="'])({0})((?::(?:{1}|\$\{{?\w+\}}?))?(?:@{2})?)(?![^\s"'\\])""".format(REPOSITORY, TAG, DIGEST)
)
SCRIPT_BYTES = 1 << 16
OWN_EDITS = "stage/edits.json"
"""In the state directory: the digest of each file in which only the image was changed."""


def find(container):
    # type: (Dict[str, Any]) -> str
    """Return the unit that starts a container, or ""."""
    if not os.path.isdir("/run/systemd/system"):
        return ""
    if "PODMAN_SYSTEMD_UNIT" in labels(container):
        return labels(container)["PODMAN_SYSTEMD_UNIT"]
    name, image = (re.escape(one) for one in (name_of(container), image_of(container)))
    starts = re.compile(
        r"\b(docker|podman) ([^;]*(--name[= ]|\bstart (-\S+ )*){0}|run (?![^;]*--name)[^;]* {1}) ".format(name, image)
    )
    shown = run_command(
        ["systemctl", "show", "--state=active,activating,failed", "--property=Id,ExecStart,TriggeredBy", "*.service"]
    ).out
    units = [
        unit_files.properties(part)
        for part in shown.split("\n\n")
        if starts.search(part) and not re.search(r"(?m)\.timer$", part)
    ]
    attached = [
        procfs.service_unit(pid) for pid in procfs.pids() if starts.search(" ".join(procfs.command_line(pid)) + " ")
    ]
    logins = (None, "ssh.service", "sshd.service")
    return str(next((one for one in [unit["Id"][0] for unit in units] + attached if one not in logins), ""))


def files_of(unit):
    # type: (str) -> List[str]
    """Return the unit's file or its Quadlet source, their drop-ins and environment files, and the script that it runs."""
    names = "Id,SourcePath,FragmentPath,DropInPaths,EnvironmentFiles,ExecStart"
    shown = unit_files.properties(run_command(["systemctl", "show", "--property=" + names, unit]).out)
    source, start = unit_files.value(shown, "SourcePath"), " ".join(shown.get("ExecStart", []))
    found = [source or unit_files.value(shown, "FragmentPath")] + sorted(
        glob.glob(source + ".d/*.conf") if source else []
    )
    found += [path for path in unit_files.value(shown, "DropInPaths").split() if not path.startswith("/run/")]
    found += unit_files.environment_files(shown, "") + re.findall(r"--env-file[= ](/\S+)", start)
    found += [
        path
        for path in re.findall(r"path=(/\S+)", start)
        if os.path.isfile(path) and os.path.getsize(path) < SCRIPT_BYTES
    ]
    return list(filter(os.path.isfile, found))


def _statements(text):
    # type: (str) -> str
    """Blank the comments and descriptions, and keep all positions."""
    return re.sub(r"(?m)^[ \t]*([#;]|Description\s*=).*", lambda found: " " * len(found.group()), text)


def places(texts, known):
    # type: (Dict[str, str], List[str]) -> List[Tuple[str, int, int, str]]
    """Find the references to the repositories of known ones: the file, the span to edit, and what precedes it in the reference."""
    found = set()  # type: Set[Any]
    references = [parse(one) for one in known]
    tags = [one.tag or "latest" for one in references]
    texts = {path: _statements(text) for path, text in texts.items()}
    for path, word in ((path, word) for path, text in texts.items() for word in WORD.finditer(text)):
        one, variable = parse(word.group()), re.search(r"\$\{?(\w+)", word.group(2))
        if not any(parse(word.group(1)).shares_repository(other) for other in references):
            continue
        if variable:
            pattern = r"""\b{0}=["']?([\w.:@-]+)""".format(variable.group(1))
            found.update(
                (name, at.start(1), at.end(1), word.group(1) + ":")
                for name in texts
                for at in re.finditer(pattern, texts[name])
            )
        elif one.digest or one.version or one.tag in tags or word.string[: word.start()].endswith("\nImage="):
            found.add((path, word.start(), word.end(), ""))
    return sorted(found)


class Unit(Definition):
    """known: the references that the files may have, besides the container's."""

    def __init__(self, container, described, unit, paths, known):
        # type: (Any, Dict[str, Any], str, List[str], List[str]) -> None
        super(Unit, self).__init__(container, described)
        self.unit = unit
        self.files = paths
        self._known = known + [image_of(described)]
        text = _statements("".join(self._texts().values()))
        self.pulls = bool(re.search(r"(?i)pull[= ](always|newer)|(docker|podman) pull", text))
        if "--name" not in text and not paths[0].endswith(".container"):
            raise unsafe(
                "{0} gives its container another name at each start".format(unit),
                "add --name to its command, and restart it",
            )
        if "@." in os.path.basename(paths[0]):
            raise unsafe(
                "{0} is a template, which other instances share".format(paths[0]),
                "give this instance a unit file of its own",
            )

    def _texts(self):
        # type: () -> Dict[str, str]
        return {path: procfs.read_text(path) for path in self.files}

    def reference(self):
        # type: () -> str
        texts = self._texts()
        found = sorted({lead + texts[path][start:end] for path, start, end, lead in places(texts, self._known)})
        if len(found) != 1:
            problem = "The files of {0} name {1}".format(self.unit, " and ".join(found) or "no image with a tag")
            raise unsafe(
                problem, "write only {0}, with its tag, in {1}".format(image_of(self.described), self.files[0])
            )
        return found[0]

    def edits(self, reference):
        # type: (str) -> Dict[str, str]
        texts, edited = self._texts(), {}  # type: Dict[str, str], Dict[str, str]
        for path, start, end, lead in reversed(places(texts, self._known)) if self.reference() != reference else ():
            if not reference.startswith(lead) or set(edited) - {path}:
                raise unsafe(
                    "The image of {0} is spread over several places".format(self.unit), "write it whole, in one file"
                )
            require_writable(path)
            texts[path] = edited[path] = texts[path][:start] + reference[len(lead) :] + texts[path][end:]
        return edited

    def forecast(self, running):
        # type: (Dict[str, Any]) -> Forecast
        invocations = unit_command.creating(self.engine, self.unit)
        usage = self.engine.call(["run", "--help"]) if invocations else ""
        written = parse(self.reference())
        # The last one counts, because earlier ones may use the same image to prepare something.
        for invocation in reversed(invocations):
            command = run_options.parse(invocation.words, usage)
            if parse(command.image).shares_repository(written):
                described = probe_container.of_command(
                    self.container, command, running["Image"], invocation.environ, invocation.directory
                )
                return Forecast(described, [])
        return Forecast({}, ["whatever was edited in " + path for path in self._edited_since_start(running)])

    def _edited_since_start(self, running):
        # type: (Dict[str, Any]) -> List[str]
        """Return the files that somebody else has edited since the container started."""
        first = procfs.process(pid_of(running))
        if not first:
            return []
        own_edits = read_json(self._own_edits_path())
        edited = []
        for path in sorted(set(self.files + unit_command.inputs_of_script("\n".join(self._texts().values())))):
            if not restart.is_newer(path, first.started) or os.path.basename(path).startswith("dbfleet-"):
                continue
            if own_edits.get(path) != digest_of(path):
                edited.append(path)
        return edited

    def _own_edits_path(self):
        # type: () -> str
        return os.path.join(self.container.selection["state_dir"], OWN_EDITS)

    def set_image(self, reference):
        # type: (str) -> None
        paths = set(self.edits(reference)).difference(self._edited_since_start(self.container.inspect()))
        super(Unit, self).set_image(reference)
        if paths:
            write_json(self._own_edits_path(), {path: digest_of(path) for path in paths})
