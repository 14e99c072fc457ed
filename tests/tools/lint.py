# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run every linter, each over a copy of the tree, so that none leaves a cache in the checkout.

--quick leaves out ansible-lint, actionlint and the pipelines' schemas, and --slow runs only those.
--format formats the Python code of the checkout instead: node code with Black, and the rest with ruff.
"""

import sys
from functools import partial
from pathlib import Path

import common
import venvs

PIPELINES = "docs/examples/pipelines"
PLUGINS = "ansible_collections/dbfleet/upgrade/plugins"
# Directories of plugins that mypy checks; those that run on nodes have their types in comments.
TYPED_PLUGINS = ["action", "callback", "lookup", "module_utils", "modules", "plugin_utils"]


def first_line(file: Path) -> bytes:
    """Return the first line of a file."""
    with file.open("rb") as stream:
        return stream.readline(80).strip()


def shell_scripts(collection: Path) -> list[str]:
    """Return the files whose first line names a shell."""
    files = [name for name in common.tracked_files() if (collection / name).is_file()]
    return [name for name in files if first_line(collection / name).endswith((b"/sh", b"bash", b"bash -eu"))]


def check_types(mypy: Path, collection: Path) -> None:
    """Run mypy over the plugins. Tests and their tools need no annotations."""
    root = common.collections_path(collection)
    options: list[str | Path] = ["--cache-dir", common.WORK / "mypy", "--config-file", collection / "pyproject.toml"]
    common.run(mypy, *options, *(f"{PLUGINS}/{kind}" for kind in TYPED_PLUGINS), cwd=root, env={"MYPYPATH": str(root)})


def check_shell(shellcheck: Path, collection: Path) -> None:
    """Run shellcheck on all shell scripts."""
    scripts = shell_scripts(collection)
    if scripts:
        # SC1091: sourced files exist only on the nodes.
        common.run(shellcheck, "--exclude=SC1091", *scripts, cwd=collection)


def check_workflows(collection: Path) -> None:
    workflows = [*collection.glob(".github/workflows/*.yml"), collection / PIPELINES / "github.yml"]
    common.run(common.conda_program("actionlint", "1.7"), *workflows)


def check_pipelines(checker: Path, collection: Path) -> None:
    """Check the manual's pipelines against the copies of the vendors' schemas that the checker ships."""
    for schema, pattern in (("vendor.gitlab-ci", "gitlab*.yml"), ("vendor.github-workflows", "github*.yml")):
        common.run(checker, "--builtin-schema", schema, *(collection / PIPELINES).glob(pattern))


def lint() -> bool:
    """Run all linters, or only the formatter."""
    tools = venvs.environment("lint") / "bin"
    if sys.argv[1:] == ["--format"]:
        common.run(tools / "ruff", "format", "--no-cache", ".", cwd=common.REPOSITORY)
        common.run(tools / "black", "--quiet", ".", cwd=common.REPOSITORY)
        return True
    tree = common.copy_tree("lint")
    ansible = common.ansible_settings(tools, common.collections_path(tree))
    quick = {
        "ruff check": partial(
            common.run, tools / "ruff", "check", "--no-cache", "--output-format", "concise", ".", cwd=tree
        ),
        "ruff format": partial(common.run, tools / "ruff", "format", "--no-cache", "--check", ".", cwd=tree),
        "black": partial(common.run, tools / "black", "--check", ".", cwd=tree),
        "mypy": partial(check_types, tools / "mypy", tree),
        "yamllint": partial(common.run, tools / "yamllint", "--strict", ".", cwd=tree),
        "shellcheck": partial(check_shell, tools / "shellcheck", tree),
    }
    slow = {
        "actionlint": partial(check_workflows, tree),
        "pipelines": partial(check_pipelines, tools / "check-jsonschema", tree),
        "ansible-lint": partial(common.run, tools / "ansible-lint", "--nocolor", cwd=tree, env=ansible),
    }
    if sys.argv[1:] == ["--quick"]:
        return common.attempt_all(quick)
    if sys.argv[1:] == ["--slow"]:
        return common.attempt_all(slow)
    return common.attempt_all(quick | slow)


if __name__ == "__main__":
    common.main(lint)
