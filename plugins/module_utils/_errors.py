# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection's exception, and the common entry point of all modules, which masks secrets.

Ansible replaces a no_log value wherever it occurs, so the password "admin" or "1" corrupts user names, counts and
versions. run_module() masks it instead only where it can appear as a secret: in the invocation, in messages, as the
password of a URL, and in all text of a failure except names, paths and addresses. Keys never change, nor do numbers
outside the invocation. A secret that a module puts anywhere else, or that is encoded, stays visible.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import errno
import os
import re

from . import _annotations as t  # noqa: F401
from ._payload import compile_once

# Every module imports this file before most of its other code.
compile_once()

MASK = "********"
MESSAGE_KEY = re.compile(
    r"(^|_)(msg|message|error|exception|warning|problem|reason|refusal|failure|objection|log|stdout|stderr|output)s?(_|$)"
    r"|_parts$"
)
"""Keys of a result below which sentences may quote a server or a program. Any other key needs FleetError.fields()."""
DATA_KEYS = ("metadata", "fingerprint", "security", "uses")
"""Keys below which everything is data: a database called "logs" holds no messages."""
IDENTIFIER = re.compile(r"[\w.@:/$()+-]*\Z", re.UNICODE)
"""Text that is a name, a path or an address, and not a sentence."""
NEARLY_FULL = 1 << 20
"""Free bytes. A failed write may have given some back."""
SHORT_SECRET = 8
"""Shorter secrets are masked as whole words only: "********istrator" would give the password away."""


class FleetError(Exception):
    """An error for the user: the problem, the expectation and the remedy.

    The module returns facts, such as reason='credentials', beside the message, so that callers need not parse it.
    The fact acceptable lists the ids with which fleet_accept would excuse the error.
    """

    def __init__(self, found, expected=None, remedy=None, **facts):
        # type: (str, t.Optional[str], t.Optional[str], t.Any) -> None
        parts = [found]
        if expected:
            parts.append("Expected: " + expected)
        if remedy:
            parts.append("What to do: " + remedy)
        super(FleetError, self).__init__(". ".join(part.rstrip(".") for part in parts) + ".")
        self.problem = found.rstrip(".")
        self.expected = (expected or "").rstrip(".")
        self.remedy = (remedy or "").rstrip(".")
        self.facts = facts  # type: dict[str, t.Any]

    @property
    def description(self):
        # type: () -> str
        """The problem and the expectation."""
        if not self.expected:
            return self.problem
        return self.problem + ". Expected: " + self.expected

    def with_facts(self, **facts):
        # type: (t.Any) -> FleetError
        """Return an error with the same text and these facts."""
        return FleetError(self.problem, self.expected, self.remedy, **facts)

    def fields(self, key="msg"):
        # type: (str) -> t.Any
        """Return the items with which a result or a fact carries this error to error_in()."""
        fields = {key: self.args[0]}
        if self.expected or self.remedy:
            fields[key + "_parts"] = {"problem": self.problem, "expected": self.expected, "remedy": self.remedy}
        return fields


def error_in(record, default="no reason was given", key="msg"):
    # type: (t.Mapping[str, t.Any], str, str) -> FleetError
    """Return the error that a result or a fact carries. Any other message, such as Ansible's, is all problem."""
    message = "%s" % (record.get(key) or default,)  # % keeps unicode on Python 2
    parts = record.get(key + "_parts")
    if parts:
        error = FleetError(parts["problem"], parts["expected"], parts["remedy"])
        if error.args[0] == message:  # otherwise an action has replaced the module's message
            return error
    return FleetError(message)


def problem_of(error):
    # type: (Exception) -> str
    """Return what went wrong, without the expectation and the remedy."""
    if isinstance(error, FleetError):
        return error.problem
    return ("%s" % (error,)).rstrip(".")


def is_full(error):
    # type: (Exception) -> bool
    """Return whether an error says that a disk or a quota is full."""
    return getattr(error, "errno", None) in (errno.ENOSPC, errno.EDQUOT)


def full_disk_error(error, paths):
    # type: (t.Any, t.Iterable[t.Any]) -> FleetError
    """Return the error for an is_full() one. A failed write has no file name, so paths has the candidates.

    Values in paths that are no absolute paths are ignored.
    """
    target = getattr(error, "filename2", None) or error.filename  # the first name of a copy is its source
    # The descriptor through which links.py has reached a file is closed by now.
    is_known = isinstance(target, str) and not target.startswith("/proc/self/")
    candidates = [target] if is_known else paths
    mount_points = {_mount_point(path) for path in candidates if isinstance(path, str) and os.path.isabs(path)}
    mount_points = set(filter(_is_still_full, mount_points)) or mount_points
    disk = "The disk at " + " or ".join(sorted(mount_points)) if mount_points else "A disk of the node"
    return FleetError(
        "{0} is full ({1})".format(disk, os.strerror(error.errno)), remedy="free disk space, and run the command again"
    )


def _is_still_full(mount_point):
    # type: (str) -> bool
    status = os.statvfs(mount_point)
    return status.f_bavail * status.f_frsize < NEARLY_FULL


def _mount_point(path):
    # type: (str) -> str
    point = os.path.realpath(path)
    while not os.path.ismount(point):
        point = os.path.dirname(point)
    return point


def execute_operation(execute, params, check_mode):
    # type: (t.Callable[[dict[str, t.Any], bool], dict[str, t.Any]], dict[str, t.Any], bool) -> dict[str, t.Any]
    """Return execute(params, check_mode). A full disk and a lack of root's rights raise FleetError."""
    try:
        return execute(params, check_mode)
    except EnvironmentError as error:
        if is_full(error):
            raise full_disk_error(error, params.values())
        if error.errno in (errno.EACCES, errno.EPERM) and os.geteuid() != 0:
            raise FleetError(str(error), remedy="run the task as root, with become: true")
        raise


def split_remedy(text):
    # type: (str) -> list[str]
    """Lay out a text that has no fields, such as a node's joined reasons, as a description and a remedy.

    This is only for display. A text without the label stays whole, so nothing may depend on the result.
    """
    description, _separator, remedy = text.partition(". What to do: ")
    return [description.rstrip("."), remedy.rstrip(".")]


def abridged(text):
    # type: (str) -> str
    """Shorten such a text to its problem, for quoting it in another sentence."""
    description, _remedy = split_remedy(text)
    problem, _separator, _expected = description.partition(". Expected: ")
    return problem


def name_list(names, most=10):
    # type: (list[str], int) -> str
    """Join the first names for a message, and count the rest."""
    # The table of paths is read without Ansible too (make real).
    from ansible.module_utils.common.text.converters import to_native

    text = ", ".join(to_native(name) for name in names[:most])
    if len(names) > most:
        text += " and {0} more".format(len(names) - most)
    return text


def run_module(execute, argument_spec, **options):
    # type: (t.Callable[[dict[str, t.Any], bool], dict[str, t.Any]], dict[str, t.Any], t.Any) -> None
    """Parse a module's arguments, and exit with the result of execute(params, check_mode) or with its FleetError."""
    from ansible.module_utils.basic import AnsibleModule

    options.setdefault("supports_check_mode", True)
    module = AnsibleModule(argument_spec, **options)
    params = without_aliases(module.params, argument_spec)
    try:
        result = execute_operation(execute, params, module.check_mode)
        exit_module = module.exit_json
    except FleetError as error:
        result = dict(error.facts, failed=True, **error.fields())
        exit_module = module.fail_json
    if module.no_log_values:
        result = without_secrets(result, params, module.no_log_values)
        module.no_log_values = set()  # or Ansible would mask the result again, in its own way
    for warning in result.pop("warnings", ()):
        module.warn(warning)
    # Outside the handler: ansible-core 2.19 and later would add the unmasked exception to the traceback.
    exit_module(**result)


def without_aliases(params, argument_spec):
    # type: (dict[str, t.Any], dict[str, t.Any]) -> dict[str, t.Any]
    """Return validated parameters under their own names only.

    Ansible also keeps the alias that was used. Code that stores parameters without "password" would store it under
    that name.
    """
    cleaned = dict(params)
    for name, option in argument_spec.items():
        for alias in option.get("aliases", ()):
            cleaned.pop(alias, None)
        if option.get("options") and isinstance(cleaned.get(name), dict):
            cleaned[name] = without_aliases(cleaned[name], option["options"])
    return cleaned


def without_secrets(result, params, secrets):
    # type: (dict[str, t.Any], dict[str, t.Any], t.Iterable[str]) -> dict[str, t.Any]
    """Return a module's result with its invocation, masked in place of Ansible's no_log masking."""
    masker = _Masker(secrets, is_failure=bool(result.get("failed")))
    masked = masker.mask_result(result, key="", in_message=False)
    return dict(masked, invocation={"module_args": masker.mask_arguments(params)})


class _Masker(object):
    """Masks secrets in the nested values of one result. is_failure: whether the module has failed."""

    def __init__(self, secrets, is_failure):
        # type: (t.Iterable[str], bool) -> None
        from ansible.module_utils.common.text.converters import to_text

        self._to_text = to_text
        self._is_failure = is_failure
        # The longest comes first, because it may contain another.
        self._secrets = sorted((to_text(secret) for secret in secrets if secret), key=len, reverse=True)

    def mask_arguments(self, value):
        # type: (t.Any) -> t.Any
        """Mask every occurrence, as Ansible's remove_values() did until its deprecation in 2.22."""
        if isinstance(value, dict):
            return {name: self.mask_arguments(child) for name, child in value.items()}
        if isinstance(value, (list, tuple, set)):
            return [self.mask_arguments(child) for child in value]
        if value is None or isinstance(value, bool):
            return value
        text = self._to_text(value)
        if text in self._secrets:
            return "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"
        masked = text
        for secret in self._secrets:
            masked = masked.replace(secret, MASK)
        return value if masked == text else masked

    def mask_result(self, value, key, in_message):
        # type: (t.Any, t.Any, bool) -> t.Any
        """Mask the part of a result that has a key. in_message: whether a key above it matches MESSAGE_KEY."""
        if isinstance(value, (int, float)) or value is None or not self._secrets:
            return value
        in_message = in_message or bool(MESSAGE_KEY.search(self._to_text(key)))
        if isinstance(value, dict):
            return self._mask_record(value, key, in_message)
        if isinstance(value, (list, tuple, set)):
            element_key = key if key in DATA_KEYS else ""
            return [self.mask_result(child, element_key, in_message) for child in value]

        text = self._to_text(value)
        if IDENTIFIER.match(text):
            # Callers compare the reason of a failure with fixed words, such as "credentials".
            is_message = self._is_failure and in_message and key != "reason"
        else:
            is_message = self._is_failure or in_message
        masked = text
        for secret in self._secrets:
            if secret in masked:
                masked = _mask_word(masked, secret) if is_message else _mask_url(masked, secret)
        return value if masked == text else masked

    def _mask_record(self, record, key, in_message):
        # type: (dict[t.Any, t.Any], t.Any, bool) -> dict[t.Any, t.Any]
        masked = {}
        for name, child in record.items():
            is_error = self._to_text(name) + "_parts" in record  # see FleetError.fields()
            masked[name] = self.mask_result(child, _child_key(key, name), in_message or is_error)
        return masked


def _child_key(parent, name):
    # type: (t.Any, t.Any) -> t.Any
    """Return the key that classifies a dictionary's entry, given the dictionary's own key and the entry's name."""
    # The keys of "databases" are names, but their values may hold messages.
    if parent == "databases":
        return ""
    if parent in DATA_KEYS:
        return parent
    return name


def _mask_url(text, secret):
    # type: (str, str) -> str
    """Mask a secret where it is the password of a URL."""
    return re.sub(r"(//[^/\s:]*:)" + re.escape(secret) + "@", r"\1" + MASK + "@", text)


def _mask_word(text, secret):
    # type: (str, str) -> str
    """Mask a secret in a message: a short one of letters and digits only as a whole word, any other everywhere."""
    if len(secret) >= SHORT_SECRET or not secret.isalnum():
        return text.replace(secret, MASK)
    # A word also begins after an escape sequence, such as \n or %20.
    word_start = r"(?:(?<![^\W_])|(?<=\\[nrt])|(?<=%[0-9A-F]{2}))"
    word_end = r"(?![^\W_])"
    if secret.isdigit():
        # A number does not begin or end at the dots of a version or an address.
        word_start += r"(?<!\d\.)"
        word_end += r"(?!\.\d)"
    return re.sub(word_start + re.escape(secret) + word_end, MASK, text)
