# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Creates .venv, an environment in which this checkout imports as the collection: make dev."""

import sys

import common
import units
import venvs


def link(path, target):
    if path.is_symlink():
        path.unlink()
    elif path.exists():
        raise common.ToolError(f"{path} already exists; move it away and run make dev again")
    path.parent.mkdir(parents=True, exist_ok=True)
    path.symlink_to(target)


def environment():
    """Return this checkout's environment. It lives in the cache, so that no tool finds it by walking the checkout."""
    directory, collections = venvs.environment("dev", owner=common.WORK.name), common.WORK / "dev"
    link(collections / "ansible_collections" / "dbfleet" / "upgrade", common.REPOSITORY)
    paths = [collections, common.REPOSITORY / "tests" / "lab", common.REPOSITORY / "tests" / "integration"]
    # Test files share names and have no __init__.py. pyproject.toml would impose this mode on the fault tests too.
    import_mode = "import os; os.environ.setdefault('PYTEST_ADDOPTS', '--import-mode=importlib')"
    [site_packages] = directory.glob("lib/python*/site-packages")
    (site_packages / "dbfleet.pth").write_text("".join(f"{line}\n" for line in (*paths, import_mode)), encoding="utf-8")
    return directory


def set_up():
    link(common.REPOSITORY / ".venv", environment())
    print("Now run: . .venv/bin/activate")
    return True


def run_units():
    """Run the unit tests in parallel, except those that are marked slow or start simulators."""
    selection = ["-m", "not slow", f"--ignore-glob={units.LAB_TESTS}"]
    options = ["-q", "--durations=10", "--import-mode=importlib", "-p", "skips", *units.IN_PARALLEL, *selection]
    settings = {
        **units.scratch(),
        "PYTHONPATH": str(common.PYTEST_PLUGINS),
        "PYTHONHASHSEED": "0",
        "PYTHONDONTWRITEBYTECODE": "",
        "PYTHONPYCACHEPREFIX": str(common.WORK / "bytecode"),
    }
    tests = common.chosen("TESTS", units.ALL_TESTS)
    common.run(environment() / "bin" / "pytest", *options, *tests, cwd=common.REPOSITORY, env=settings)
    return True


if __name__ == "__main__":
    common.main(run_units if sys.argv[1:] == ["--units"] else set_up)
