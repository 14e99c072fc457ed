# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lists the names that a source tree offers to users, one per line, without importing it."""

from __future__ import annotations

import ast

import yaml

INTERNAL_MARK = "(internal) "


def load_yaml(text):
    return yaml.load(text, getattr(yaml, "CSafeLoader", yaml.SafeLoader)) or {}


def version(root):
    return load_yaml((root / "galaxy.yml").read_bytes())["version"]


def version_key(name):
    return [int(part) for part in name.split(".")]


def constants(file):
    """Return the literals that a Python file assigns at module or class level."""
    body = ast.parse(file.read_bytes()).body
    body += [node for parent in body if isinstance(parent, ast.ClassDef) for node in parent.body]
    found = {}
    for node in body:
        if isinstance(node, (ast.Assign, ast.AnnAssign)):
            target = node.targets[0] if isinstance(node, ast.Assign) else node.target
            try:
                found[ast.unparse(target)] = ast.literal_eval(node.value)
            except ValueError:
                continue
    return found


def plugins(root, kind):
    """Return the constants of each plugin in plugins/KIND, by plugin name."""
    return {file.stem: constants(file) for file in sorted(root.glob(f"plugins/{kind}/[a-z]*.py"))}


def modules(root):
    """Return the documentation of each module, with its fragments merged and with ``examples`` and ``returns``."""
    fragments, found = plugins(root, "doc_fragments"), {}
    for name, texts in plugins(root, "modules").items():
        doc = load_yaml(texts["DOCUMENTATION"])
        references = doc.get("extends_documentation_fragment", [])
        for reference in [references] if isinstance(references, str) else references:
            if reference.startswith("dbfleet.upgrade."):
                fragment, _dot, section = reference.removeprefix("dbfleet.upgrade.").partition(".")
                shared = load_yaml(fragments[fragment][section.upper() or "DOCUMENTATION"])
                lists = {key: doc.get(key, []) + shared.get(key, []) for key in ("notes", "requirements")}
                doc = {**_merge(shared, doc), **lists}
        found[name] = {**doc, "examples": texts.get("EXAMPLES", ""), "returns": load_yaml(texts.get("RETURN", ""))}
    return found


def _merge(base, override):
    if not (isinstance(base, dict) and isinstance(override, dict)):
        return override
    return {**base, **{key: _merge(base.get(key), value) for key, value in override.items()}}


def roles(root):
    """Return the argument specs of each role, by entry point."""
    files = sorted(root.glob("roles/*/meta/argument_specs.yml"))
    return {file.parts[-3]: load_yaml(file.read_bytes())["argument_specs"] for file in files}


def flatten(options, prefix=""):
    """Yield the dotted name and the spec of each option or result, nested ones included."""
    for name, spec in (options or {}).items():
        yield f"{prefix}{name}", spec
        yield from flatten(spec.get("suboptions") or spec.get("options") or spec.get("contains"), f"{prefix}{name}.")


def _options(owner, options):
    """Yield options and their choices. An alias counts as an option, so a rename that keeps one loses nothing."""
    for name, spec in (options or {}).items():
        for spelling in (name, *spec.get("aliases", [])):
            yield f"{owner}{spelling}"
            yield from (f"{owner}{spelling} choice {choice!r}" for choice in spec.get("choices", []))
            yield from _options(f"{owner}{spelling}.", spec.get("suboptions") or spec.get("options"))


def is_internal(doc):
    return doc["short_description"].startswith(INTERNAL_MARK)


def main_variables(entry_points):
    """Return a role's settings. The other options of its entry points are arguments that our own roles pass."""
    return max((spec.get("options") or {} for spec in entry_points.values()), key=len)


def module_names(name, doc):
    """Return a module's name, options and results."""
    found = {f"module {name}"}
    found.update(_options(f"module {name} option ", doc.get("options")))
    found.update(f"module {name} result {key}" for key, _spec in flatten(doc["returns"]))
    return found


def names(root):
    """Return every public name except the finding ids. Internal modules and the roles' entry points are private."""
    found = {f"playbook {file.stem}" for file in root.glob("playbooks/[a-z]*.yml")}
    found.update(f"callback {name}" for name in plugins(root, "callback"))
    for name, doc in modules(root).items():
        if not is_internal(doc):
            found.update(module_names(name, doc))
    for role, entry_points in roles(root).items():
        found.update(_options(f"role {role} variable ", main_variables(entry_points)))
    for file in root.glob("roles/*/defaults/main.yml"):
        names = [name for name in load_yaml(file.read_bytes()) if not name.startswith(("_", "ansible_"))]
        found.update(f"role {file.parts[-3]} variable {name}" for name in names)
    return found
