# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Checks the Markdown against the source. Each check yields one line per problem."""

import re
from collections import Counter
from urllib.parse import unquote

import common
import excerpts
import finding_ids
import interfaces
import role_tasks

import docs

PATH_HEADINGS = ["Example", "What happens", "Rollback", "Common problems", "Limits", "Supported versions"]
BLOCK = re.compile(r"^ *```.*?^ *```|(?<=\n\n)(?: {4}[^\n]*\n)+", re.MULTILINE | re.DOTALL)
SPAN = re.compile(r"`[^`\n]+`")
LINK = re.compile(r'(?:\]\(|^\[[^]]+\]: +|\b(?:src|href)=")([^\s)"]+)', re.MULTILINE)
# Not part of a path, a file name or a wildcard.
VARIABLE = re.compile(
    r"(?<![\w/.-])(?:fleet|influxdb|cloudant|cleanup)_[a-z][a-z0-9_]*(?<!_)(?![\w/*-]|\.(?:\d|yml|py|md|sh|json))"
)


def headings(markdown, level="#+"):
    return re.findall(rf"^{level} +(.+)$", BLOCK.sub("", markdown), re.MULTILINE)


def anchors(markdown):
    """Return the anchors that GitHub derives from the headings."""
    slugs = Counter(re.sub(r"\]\(.*?\)|[^\w -]", "", title.lower()).replace(" ", "-") for title in headings(markdown))
    return {f"{slug}-{number}" if number else slug for slug, count in slugs.items() for number in range(count)}


def stale_files(root, generated):
    for path in sorted({*generated, *root.glob("docs/reference/**/*.md")}):
        if not path.exists() or path.read_text(encoding="utf-8") != generated.get(path):
            yield f"{path}: out of date; run make docs"


def broken_links(pages):
    for path, markdown in pages.items():
        for link in LINK.findall(SPAN.sub("", BLOCK.sub("", markdown))):
            if re.match(r"[a-z]+:", link):
                continue
            name, _hash, anchor = unquote(link).partition("#")
            target = (path.parent / name).resolve() if name else path
            if target not in pages and not target.exists():
                yield f"{path}: no such file: {link}"
            elif anchor and target in pages and anchor not in anchors(pages[target]):
                yield f"{path}: no such heading: {link}"


def unknown_names(root, pages):
    """Find playbooks, plugins, make targets and variables that the docs name and the source lacks."""
    content = {path.stem for pattern in ("playbooks/*.yml", "roles/*", "plugins/*/*.py") for path in root.glob(pattern)}
    patterns = (
        "roles/**/*.yml",
        "playbooks/**/*.yml",
        "plugins/**/*.py",
        "docs/examples/**/*.yml",
        "molecule/**/*.yml",
        "tests/lab/dbfleet_lab/**/*.py",
    )
    words = {
        word
        for pattern in patterns
        for file in root.glob(pattern)
        for word in re.findall(r"\w+", f"{file} {file.read_text('utf-8')}")
    }
    kinds = {
        "playbook": (
            r"(?:ansible-playbook [^\n`]*?|import_playbook: )dbfleet\.upgrade\.(\w+)",
            {file.stem for file in root.glob("playbooks/*.yml")},
        ),
        "playbook, role or plugin": (r"(?<![./])\bdbfleet\.upgrade\.([a-z]\w*)", content),
        "make target": (
            r"(?m)(?:^ *|`|&& |=\S+ )make ([a-z][\w-]*)",
            re.findall(r"(?m)^([\w-]+):", (root / "Makefile").read_text("utf-8")),
        ),
        "variable": (VARIABLE, words),
    }
    for path, markdown in pages.items():
        code = "\n".join(BLOCK.findall(markdown) + SPAN.findall(BLOCK.sub("", markdown)))
        for kind, (pattern, known) in kinds.items():
            yield from (
                f"{path}: no such {kind}: {name}"
                for name in sorted(set(re.findall(pattern, code)))
                if name not in known
            )


def wrong_headings(root, pages):
    """A role that upgrades nodes or moves their data is a path, and has a page of its name."""
    roles = {file.parts[-3] for phase in ("upgrade", "finish") for file in root.glob(f"roles/*/tasks/{phase}.yml")}
    for role in sorted(roles - {"fleet"}):
        path = root / "docs" / f"{role}.md"
        if headings(pages.get(path, ""), "##") != PATH_HEADINGS:
            yield f"{path}: the headings must be: {', '.join(PATH_HEADINGS)}"


def malformed_findings(root):
    for role, entries in finding_ids.catalogue(root).items():
        for id_, entry in entries.items():
            complete = set(entry) == {"severity", "meaning", "action"} and all(entry.values())
            if not complete or not set(docs.as_list(entry["severity"])) <= set(finding_ids.SEVERITIES):
                yield f"meta/findings/{role}.yml: {id_} needs exactly a valid severity, a meaning and an action"


def released_names(root):
    return "".join(file.read_text("utf-8") for file in root.glob("tests/fixtures/released/*/interface.txt"))


def mismatched_findings(root):
    source, catalogue = finding_ids.Source(root), finding_ids.catalogue(root)
    for role, entries in catalogue.items():
        yield from (f"meta/findings/{role}.yml: {id_} is not in the source" for id_ in entries if id_ not in source)
    expected = source.declared | set(re.findall(r"(?m)^finding (.+)", released_names(root)))
    yield from (f"meta/findings: {id_} is not described" for id_ in sorted(expected.difference(*catalogue.values())))


def unmarked_modules(modules):
    for name, doc in modules.items():
        plumbing = name.startswith("fleet_") or "(internal)" in doc["short_description"].lower()
        if plumbing and not docs.is_internal(doc):
            yield f"plugins/modules/{name}.py: short_description must start with {docs.INTERNAL_MARK.strip()}"


def unknown_markup(modules):
    """Find F(...), which Ansible does not have and so prints as it is."""
    for name, doc in modules.items():
        if re.search(r"\bF\(", str(doc)):
            yield f"plugins/modules/{name}.py: use C() in place of F()"


def wrong_versions(root, modules):
    """Find a version that has already been released, and new public modules that claim another."""
    version = interfaces.version(root)
    for recorded in interfaces.load_yaml((root / "changelogs" / "changelog.yaml").read_bytes())["releases"]:
        if interfaces.version_key(version) <= interfaces.version_key(recorded):
            yield f"galaxy.yml: the version must be later than the released {recorded}"
    released = released_names(root).splitlines()
    for name, doc in modules.items():
        is_new = f"module {name}" not in released and not docs.is_internal(doc)
        if is_new and doc.get("version_added") != version:
            yield f"plugins/modules/{name}.py: version_added must be {version}"


def problems(root):
    if malformed := list(malformed_findings(root)):
        return malformed
    generated, modules = docs.generated(root), interfaces.modules(root)
    pages = {root / name: (root / name).read_text("utf-8") for name in common.tracked_files() if name.endswith(".md")}
    written = {path: markdown for path, markdown in pages.items() if path not in generated}
    for readme in root.glob("roles/*/README.md"):
        written[readme] = role_tasks.introduction(readme)
    return [
        *stale_files(root, generated),
        *mismatched_findings(root),
        *unmarked_modules(modules),
        *unknown_markup(modules),
        *wrong_versions(root, modules),
        *broken_links({**pages, **generated}),
        *unknown_names(root, written),
        *role_tasks.procedure_problems(root),
        *excerpts.mismatches(root, written),
        *wrong_headings(root, pages),
    ]


def check():
    found = problems(common.REPOSITORY)
    for problem in found:
        print("ERROR", problem.removeprefix(f"{common.REPOSITORY}/"))
    return not found


if __name__ == "__main__":
    common.main(check)
