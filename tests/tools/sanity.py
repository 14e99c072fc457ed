# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the basic sanity tests on the oldest ansible-core, or with --extra all on the oldest and the newest (CORES="2.22").

ansible-test gets its own home directory, seeded with a get-pip replacement, because build machines may not reach the
host from which it downloads pip.
"""

import os
import re
import shutil
import subprocess
import sys
from functools import partial
from pathlib import Path

import common
import defaults
import pythons
import venvs
from common import ToolError

CORES = [defaults.OLDEST_CORE, defaults.CORE]
PYLINT = "2.21"
"""The pylint of 2.22 needs a download from GitHub, which a package mirror cannot serve."""
# The node Pythons that each ansible-core must check in addition to its own. The workflow runs every ansible-core, so
# each Python needs only one of them.
NODE_PYTHONS = {"2.16": ["2.7", "3.6"], "2.17": ["3.7"], "2.18": ["3.8"], "2.19": ["3.9"]}
BASIC = ["--python=2.7", *(f"--skip-test={name}" for name in ("ansible-doc", "shellcheck", "yamllint"))]
"""One node Python, without the checks that "make lint" and "make package" also do."""
GET_PIP = common.REPOSITORY / "tests" / "tools" / "get_pip.py"


def home_directory(name: str, python: Path) -> Path:
    """Return a home directory for ansible-test, with pip's settings and every get-pip version that it needs."""
    home = common.CACHE / "ansible-test" / name
    cache = home / ".ansible" / "test" / "cache"
    cache.mkdir(parents=True, exist_ok=True)
    for release in pip_releases(python):
        shutil.copy(GET_PIP, cache / f"get_pip_{release.replace('.', '_')}.py")
    settings = home / ".config" / "pip" / "pip.conf"
    settings.parent.mkdir(parents=True, exist_ok=True)
    settings.touch(mode=0o600)
    settings.write_text(pip_settings(python), encoding="utf-8")
    return home


def pip_releases(python: Path) -> list[str]:
    """Return the pip versions that ansible-test installs."""
    [source] = python.parents[1].glob("lib/python3*/site-packages/ansible_test/_internal/python_requirements.py")
    releases = re.findall(r"\bpip='([0-9.]+)'", source.read_text(encoding="utf-8"))
    if not releases:
        raise ToolError(f"{source} has no pip version that pip_releases() recognizes")
    return releases


def pip_settings(python: Path) -> str:
    """Return the user's pip settings as one file. ansible-test passes on neither the environment nor the real home."""
    listing = subprocess.run([python, "-m", "pip", "config", "list"], capture_output=True, text=True, check=True).stdout
    # Environment variables come last, because they override files.
    lines = sorted(listing.splitlines(), key=lambda line: line.startswith(":env:"))
    values = {name.rpartition(".")[2]: value.strip("'") for name, value in (line.split("=", 1) for line in lines)}
    values["quiet"] = "2"
    proxy = os.environ.get("https_proxy") or os.environ.get("HTTPS_PROXY")
    if proxy:
        values.setdefault("proxy", proxy)
    return "[global]\n" + "".join(f"{name} = {value}\n" for name, value in values.items()).replace("\\n", "\n  ")


def search_path(core: str, python: Path) -> str:
    """Return a PATH with the required Pythons and without pyenv's shims, which ansible-test mistakes for interpreters."""
    wanted = [python, *map(pythons.find_python, NODE_PYTHONS.get(core, []))]
    others = [
        directory
        for directory in os.environ.get("PATH", os.defpath).split(os.pathsep)
        if Path(directory).name != "shims"
    ]
    return os.pathsep.join([*(str(program.parent) for program in wanted), *others])


def run_sanity(core: str, name: str, *options: str) -> str:
    """Run one ansible-core's sanity tests in a copy of the tree and return their output."""
    python = venvs.environment(f"core-{core}") / "bin" / "python"
    written = common.output(
        python,
        python.with_name("ansible-test"),
        "sanity",
        "--color",
        "no",
        *options,
        cwd=common.copy_tree(f"sanity-{name}"),
        env={"HOME": str(home_directory(name, python)), "PATH": search_path(core, python)},
    )
    skipped = re.findall(r"Skipping sanity test \S+ on Python (\S+)", written)
    left_out = sorted(set(skipped).intersection(NODE_PYTHONS.get(core, [])))
    if left_out:
        raise ToolError(f"{written}skipped on these Pythons: {', '.join(left_out)}")
    return written


def sanity() -> bool:
    """Run the tests of all chosen cores."""
    if sys.argv[1:] != ["--extra"] and not os.environ.get("CORES"):
        common.say(run_sanity(CORES[0], CORES[0], "--skip-test=pylint", *BASIC))
        return True
    cores = common.chosen("CORES", CORES)
    jobs = {}
    if CORES[-1] in cores:
        # pylint is single-threaded and as slow as all other tests together. One version covers the others.
        jobs["pylint"] = partial(run_sanity, PYLINT, "pylint", "--test", "pylint")
    for core in cores:
        jobs[f"sanity on ansible-core {core}"] = partial(run_sanity, core, core, "--skip-test", "pylint")
    return common.attempt_in_parallel(jobs)


if __name__ == "__main__":
    common.main(sanity)
