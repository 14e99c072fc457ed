# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A service of a Compose project. Compose itself judges each edit, so no YAML is parsed here."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import json
import os
import pwd
import re
import tempfile

from ansible.module_utils.common.text.converters import to_bytes

from .._errors import FleetError
from .._host import procfs
from .._host.command import run_command
from .._host.store import native
from .._runtime.engine import ANONYMOUS, image_of, labels, variables, with_environment
from .._runtime.view import locked
from .definition import Definition, require_writable, unsafe
from .reference import parse

try:
    from typing import Any, Dict, Iterator, List, Set, Tuple  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

LABEL = "com.docker.compose."
OVERLAID = ["unshare", "--mount", "sh", "-c", 'mount --make-rprivate / && mount --bind "$0" "$1" && shift && exec "$@"']
"""Runs a command that alone sees one file in place of another."""
INCLUDED = re.compile(r"""(?m)^[^#\n]*?[\s"'\[]([\w./-]*(?:\.ya?ml|\.env))(?=["'\],\s]|$)""")
SET_UP_AT_START = ("configs", "secrets", "post_start")


def candidates(text, old, new):
    # type: (str, str, str) -> Iterator[str]
    """Yield the text with one occurrence of a reference, of its tag or of its version replaced."""
    pairs = [(old, new)] + [tuple(one[len(parse(one).repository) + 1 :] for one in (old, new))]  # type: List[Any]
    pairs += [tuple(parse(one).tag.partition("-")[0] for one in (old, new))]
    for before, after in [pair for pair in pairs if all(pair) and pair[0] != pair[1]]:
        for found in re.finditer(r"(?<![\w./]){0}(?![\w./:])".format(re.escape(before)), text):
            lead = text[: found.start()].rpartition("\n")[2]
            if "#" not in lead and re.search(r"image|[=&]|^\s*$|^\w+:", lead):
                yield text[: found.start()] + after + text[found.end() :]


class Compose(Definition):
    def __init__(self, container, described):
        # type: (Any, Dict[str, Any]) -> None
        super(Compose, self).__init__(container, described)
        own = self._labels = {key[len(LABEL) :]: value for key, value in labels(described).items() if key.startswith(LABEL)}
        self._service, self._directory = own["service"], own.get("project.working_dir", "")
        given, environments = (self._paths(own.get("project." + key, "")) for key in ("config_files", "environment_file"))
        self._require_usable(given + environments)
        self._environ = dict({"DOCKER_CONFIG": os.path.expanduser("~/.docker")}, **self.engine.environ)
        self._environ.update(DOCKER_HOST=self.engine.socket(), PWD=self._directory)
        self._base = self._program() + ["--project-name", own["project"], "--project-directory", self._directory, "--profile", "*"]
        self._base += ["--compatibility"] * (container.name == "{project}_{service}_1".format(**own))
        self._sources = ["--file=" + path for path in given] + ["--env-file=" + path for path in environments]
        self.files = _with_included(given + (environments or self._paths(".env")))
        self._known = ([], {})  # type: Tuple[List[str], Dict[str, Any]]
        self._replaced_with = ""
        self._choose_home()

    def _paths(self, text):
        # type: (str) -> List[str]
        return [os.path.join(self._directory, path) for path in text.split(",") if path]

    def _require_usable(self, paths):
        # type: (List[str]) -> None
        remedy = "keep the project's files on this host, and start it once from there with Compose 2 (docker compose up -d)"
        missing = [path for path in paths or ["its files"] if not os.path.isfile(path)]
        if missing:
            raise unsafe("The Compose project {0} lacks {1} on this host".format(self._labels["project"], missing[0]), remedy)
        if "io.podman.compose.project" in labels(self.described):
            raise unsafe("podman-compose made the container, and cannot replace it without its other services", remedy + ", or use Quadlet")

    def _program(self):
        # type: () -> List[str]
        for argv in (["docker-compose"], ["docker", "compose"])[:: -1 if self.engine.name == "docker" else 1]:
            if re.match(r"v?([2-9]|\d\d)\.|dev", run_command(argv + ["version", "--short"], self._environ).out):
                return argv
        raise unsafe("Compose made the container, but root has no Compose 2 or later", "install the Compose plugin of Docker")

    def _choose_home(self):
        # type: () -> None
        """~ and $HOME are those of the user who started the project."""
        if any(re.search(r"~/|\$\{?HOME", procfs.read_text(path)) for path in self.files):
            sources = [one["Source"] for one in self.described["Mounts"]]
            homes = [user.pw_dir for user in pwd.getpwall() if user.pw_uid >= 1000]
            homes = [home for home in homes if any(one.startswith(home + "/") for one in sources)]
            self._environ["HOME"] = (homes or [self._environ["HOME"]])[0]

    def _command(self, *arguments):
        # type: (*str) -> List[str]
        return with_environment(self._environ, self._base + self._sources + list(arguments))

    def _model(self):
        # type: () -> Dict[str, Any]
        texts = [procfs.read_text(path) for path in self.files]
        if texts != self._known[0]:
            result = run_command(self._command("config", "--format", "json"))
            if result.rc or self._service not in _parsed(result)["services"]:
                why = re.sub(r'"[^"]*"', '"..."', self.engine.error_of(result)) if result.rc else "it has no service " + self._service
                raise unsafe("Compose cannot use {0}: {1}".format(self.files[0], why), "correct it until docker compose config works")
            self._known = texts, _parsed(result)
        return self._known[1]

    def _own(self):
        # type: () -> Dict[str, Any]
        return dict(self._model()["services"][self._service])

    def _with_image(self, reference):
        # type: (str) -> Dict[str, Any]
        return dict(self._model(), services=dict(self._model()["services"], **{self._service: dict(self._own(), image=reference)}))

    def reference(self):
        # type: () -> str
        if "build" in self._own():
            remedy = "replace build by image: {0}, build the new version under its own tag, and give that as fleet_package"
            raise unsafe("Compose builds the image of the service " + self._service, remedy.format(image_of(self.described)))
        return str(self._own()["image"])

    def edits(self, reference):
        # type: (str) -> Dict[str, str]
        old = self.reference()
        others = set()  # type: Set[str]
        if old == reference:
            return {}
        wanted = self._with_image(reference)
        for path, text in ((one, edited) for one in self.files for edited in candidates(procfs.read_text(one), old, reference)):
            found = self._model_with(path, text)
            if found == wanted:
                require_writable(path)
                return {path: text}
            if found["services"].get(self._service, {}).get("image") == reference:
                others.update(name for name, one in found["services"].items() if one != wanted["services"][name])
        effect = " without changing more, in " + ", ".join(sorted(others)) if others else ""
        problem = "No single edit of {0} gives the service {1} the image {2}{3}".format(self.files[0], self._service, reference, effect)
        raise unsafe(problem, "give the service a line of its own, image: " + old)

    def _model_with(self, path, text):
        # type: (str, str) -> Dict[str, Any]
        with tempfile.NamedTemporaryFile(dir=os.path.dirname(self.container.layout.root)) as copy:
            copy.write(to_bytes(text))
            copy.flush()
            return _parsed(run_command(OVERLAID + [copy.name, path] + self._command("config", "--format", "json")))

    def set_image(self, reference):
        # type: (str) -> None
        with locked(self._directory):  # a run may change several services of one file
            super(Compose, self).set_image(reference)

    def pending(self):
        # type: () -> Tuple[List[str], List[str]]
        """Compose hashes a service with its env_file resolved. Another version of Compose may hash differently."""
        self._require_reachable()
        model = self._with_image(self.reference() if self.image().get("Id") == self.described["Image"] else image_of(self.described))
        hashed = run_command(self._base + ["--file=-", "config", "--hash", self._service], self._environ, json.dumps(model)).out.split()
        label = self._labels.get("config-hash")
        if label in hashed or label in run_command(self._command("config", "--hash", self._service)).out.split():
            return [], []
        found = differences(model, self._service, *self.container.described())
        return found, [] if found else ["other settings in {0}, unless only Compose was updated".format(self.files[0])]

    def _require_reachable(self):
        # type: () -> None
        result = run_command(self._command("ps", "--all", "--quiet", self._service))
        if result.rc:
            problem = "Compose cannot reach {0}: {1}".format(self.engine.socket(), self.engine.error_of(result))
            raise unsafe(problem, "start {0}.socket, or set DOCKER_HOST for root".format(self.engine.name))
        for pid in procfs.pids():
            words = procfs.command_line(pid)
            is_attached = "up" in words and "compose" in "".join(words[:2]) and not {"-d", "--detach", "--wait"}.intersection(words)
            if is_attached and (procfs.try_inspect(pid, "cwd", os.readlink) == self._directory or self.files[0] in " ".join(words)):
                problem = "Compose is attached to the project (process {0}), and can end or restart it when the server stops".format(pid)
                raise unsafe(problem, "start it with up -d; in a unit, with Type=oneshot and RemainAfterExit=yes")

    def _up(self, *options):
        # type: (*str) -> List[str]
        return self._command("up", "--no-deps", "--no-build", "--pull", "never", *(options + (self._service,)))

    def _is_outdated(self):
        # type: () -> bool
        return bool(self.container.inspect().get("Image") != self.image()["Id"])

    def stop_command(self, seconds):
        # type: (int) -> List[str]
        """Compose creates the new container before it stops the old one."""
        self._replaced_with = self.reference() if self.image() and self._is_outdated() else ""
        if self._replaced_with:
            return self._up("--no-start", "--force-recreate", "--timeout", str(seconds))
        return super(Compose, self).stop_command(seconds)

    def replace(self):
        # type: () -> None
        is_due = self._replaced_with != self.reference() and self._is_outdated()  # asking the engine is downtime
        self._replaced_with = ""
        result = run_command(self._up("--no-start", "--force-recreate")) if is_due else None
        if result and result.rc:
            raise FleetError("Compose could not replace the container: " + self.engine.error_of(result))

    def start_command(self):
        # type: () -> List[str]
        """The engine is faster."""
        return self._up("--detach") if set(SET_UP_AT_START).intersection(self._own()) else super(Compose, self).start_command()


def _parsed(result):
    # type: (Any) -> Dict[str, Any]
    """Extensions only hold anchors."""
    model = {"services": {}} if result.rc else native(json.loads(result.out))
    return {key: value for key, value in model.items() if not key.startswith("x-")}


def _with_included(paths):
    # type: (List[str]) -> List[str]
    found = list(filter(os.path.isfile, paths))
    for path in found:
        for name in INCLUDED.findall(procfs.read_text(path)) + [".env"]:
            other = os.path.normpath(os.path.join(os.path.dirname(path), name))
            found += [other] if other not in found and os.path.isfile(other) else []
    return found


def differences(model, name, container, image):
    # type: (Dict[str, Any], str, Dict[str, Any], Dict[str, Any]) -> List[str]
    """Name the variables, mounts, ports and commands in which a service differs from its container. Values may be secret."""
    service, config = json.loads(json.dumps(model["services"][name]).replace("$$", "$")), container["Config"]
    now = variables(container)
    then = dict(variables(image), **{key: value for key, value in native(service.get("environment", {})).items() if value is not None})
    added_by_engine = {key for key in now if re.match(r"(?i)(container|home|hostname|path|term|\w+_proxy)$", key)}.difference(then)
    found = ["the variable " + key for key in sorted(set(now).union(then) - added_by_engine) if now.get(key) != then.get(key)]
    mounts = [one for one in container["Mounts"] if not ANONYMOUS.match(one.get("Name", ""))]
    mounted = {os.path.normpath(one["Destination"]): one.get("Name") or one["Source"] for one in mounts}
    wanted = {
        os.path.normpath(one["target"]): model.get("volumes", {}).get(one["source"], {}).get("name") or os.path.normpath(one["source"])
        for one in native(service.get("volumes", []))
        if one.get("source")
    }
    files = {one.get("file") for kind in ("secrets", "configs") for one in model.get(kind, {}).values()}.union([""])
    paths = sorted(set(wanted).union(path for path in mounted if mounted[path] not in files))
    found += ["the mount at " + path for path in paths if mounted.get(path) != wanted.get(path)]
    bindings = container["HostConfig"].get("PortBindings") or {}
    bound = {(port, one["HostPort"]) for port, entries in bindings.items() for one in entries or ()}
    ports = {("{target}/{protocol}".format(**one), str(one.get("published", ""))) for one in service.get("ports", ())}
    found += ["the port " + port for port in sorted({one[0] for one in bound ^ ports})]
    for key, field in (("user", "User"), ("command", "Cmd")):
        default = None if key == "command" and service.get("entrypoint") else image["Config"].get(field)
        found += ["the " + key] * ((native(service.get(key)) or default or None) != (config.get(field) or None))
    return found
