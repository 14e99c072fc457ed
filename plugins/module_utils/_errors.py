# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection's exception, and the common entry point of all modules, which masks secrets."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

try:
    from typing import Any, Callable, Dict, Iterable, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MASK = "********"
MESSAGE_KEY = re.compile(
    r"(^|_)(msg|message|error|exception|warning|problem|reason|refusal|log|stdout|stderr|output)s?(_|$)"
)
"""Keys of a result below which sentences may quote a server or a program."""
DATA_KEYS = ("metadata", "fingerprint", "security", "uses")
"""Keys below which everything is data: a database called "logs" holds no messages."""
IDENTIFIER = re.compile(r"[\w.@:/$()+-]*\Z", re.UNICODE)
SHORT_SECRET = 8
"""Shorter secrets are masked as whole words only: "********istrator" would give the password away."""


class FleetError(Exception):
    """An error for the user: the problem, the expectation and the remedy.

    The module returns facts, such as reason='credentials', beside the message, so that callers need not parse it.
    """

    def __init__(self, found, expected=None, remedy=None, **facts):
        # type: (str, Optional[str], Optional[str], Any) -> None
        parts = [found]
        if expected:
            parts.append("Expected: " + expected)
        if remedy:
            parts.append("What to do: " + remedy)
        super(FleetError, self).__init__(". ".join(part.rstrip(".") for part in parts) + ".")
        self.facts = facts  # type: Dict[str, Any]


def split_remedy(error):
    # type: (Any) -> List[str]
    """Split an error, or its message in a task result, into the description and the remedy. Either may be empty."""
    return [
        part.rstrip(".") for part in ("%s" % (error,)).partition(". What to do: ")[::2]
    ]  # % keeps unicode on Python 2


def problem_of(error):
    # type: (Any) -> str
    """Return what went wrong, without the expectation and the remedy."""
    return split_remedy(error)[0].partition(". Expected: ")[0]


def name_list(names, most=10):
    # type: (List[str], int) -> str
    """Join the first names for a message, and count the rest."""
    # The table of paths is read without Ansible too (make real).
    from ansible.module_utils.common.text.converters import to_native

    more = " and {0} more".format(len(names) - most) if len(names) > most else ""
    return ", ".join(to_native(name) for name in names[:most]) + more


def run_module(execute, argument_spec, **options):
    # type: (Callable[[Dict[str, Any], bool], Dict[str, Any]], Dict[str, Any], Any) -> None
    """Parse a module's arguments, then exit with the result of execute(params, check_mode) or fail with its FleetError."""
    from ansible.module_utils.basic import AnsibleModule

    options.setdefault("supports_check_mode", True)
    module = AnsibleModule(argument_spec, **options)
    params = without_aliases(module.params, argument_spec)
    try:
        result, end = execute(params, module.check_mode), module.exit_json
    except FleetError as error:
        result, end = dict(error.facts, failed=True, msg=str(error)), module.fail_json
    if module.no_log_values:
        result = without_secrets(result, params, module.no_log_values)
        module.no_log_values = set()
    for warning in result.pop("warnings", ()):
        module.warn(warning)
    # Outside the handler: ansible-core 2.19 and later would add the unmasked exception to the traceback.
    end(**result)


def without_aliases(params, argument_spec):
    # type: (Dict[str, Any], Dict[str, Any]) -> Dict[str, Any]
    """Return validated parameters under their own names only.

    Ansible also keeps the alias that was used. Code that stores parameters without "password" would store it under that name.
    """
    own = dict(params)
    for name, option in argument_spec.items():
        for alias in option.get("aliases", ()):
            own.pop(alias, None)
        if option.get("options") and isinstance(own.get(name), dict):
            own[name] = without_aliases(own[name], option["options"])
    return own


def without_secrets(result, params, secrets):
    # type: (Dict[str, Any], Dict[str, Any], Iterable[str]) -> Dict[str, Any]
    """Return a result with its invocation, masked in place of Ansible's no_log masking.

    Ansible replaces a secret wherever it occurs, so the password "admin" or "1" corrupts user names, counts and versions. Here it
    is masked where it can appear as a secret: in the invocation, in messages, as the password of a URL, and in all text of a
    failure except names, paths and addresses.
    """
    masker = _Masker(secrets)
    failed = bool(result.get("failed"))
    masked = {key: masker.mask(value, key, False, failed) for key, value in result.items()}
    return dict(masked, invocation={"module_args": masker.scrub(params)})


class _Masker(object):
    """Masks secrets in the text of a nested value. Keys, numbers and booleans never change."""

    def __init__(self, secrets):
        # type: (Iterable[str]) -> None
        from ansible.module_utils.common.text.converters import to_text

        self._to_text = to_text
        self._secrets = sorted((to_text(secret) for secret in secrets if secret), key=len, reverse=True)

    def scrub(self, value):
        # type: (Any) -> Any
        """Mask every occurrence in a module's arguments, as Ansible's remove_values() did until its deprecation in 2.22."""
        if isinstance(value, dict):
            return {name: self.scrub(item) for name, item in value.items()}
        if isinstance(value, (list, tuple, set)):
            return [self.scrub(item) for item in value]
        text = masked = "" if value is None or isinstance(value, bool) else self._to_text(value)
        if text in self._secrets:
            return "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER"
        for secret in self._secrets:
            masked = masked.replace(secret, MASK)
        return value if masked == text else masked

    def mask(self, value, key, in_message, failed):
        # type: (Any, Any, bool, bool) -> Any
        if isinstance(value, (int, float)) or value is None or not self._secrets:
            return value
        in_message = in_message or bool(MESSAGE_KEY.search(self._to_text(key)))
        if isinstance(value, dict):
            return {name: self.mask(item, _child_key(key, name), in_message, failed) for name, item in value.items()}
        if isinstance(value, (list, tuple, set)):
            return [self.mask(item, key if key in DATA_KEYS else "", in_message, failed) for item in value]
        text = masked = self._to_text(value)
        if IDENTIFIER.match(text):
            is_message = failed and in_message and key != "reason"
        else:
            is_message = failed or in_message or ". Expected: " in text or ". What to do: " in text
        for secret in self._secrets:
            if secret in masked:
                masked = _mask_word(masked, secret) if is_message else _mask_url(masked, secret)
        return value if masked == text else masked


def _child_key(parent, name):
    # type: (Any, Any) -> Any
    """Return the key that classifies a dictionary's entry. The keys of "databases" are names, but their values may hold messages."""
    if parent == "databases":
        return ""
    return parent if parent in DATA_KEYS else name


def _mask_url(text, secret):
    # type: (str, str) -> str
    return re.sub(r"(//[^/\s:]*:)" + re.escape(secret) + "@", r"\1" + MASK + "@", text)


def _mask_word(text, secret):
    # type: (str, str) -> str
    """A word also begins after an escape sequence, and does not end at the dots of a version or an address."""
    if len(secret) >= SHORT_SECRET or not secret.isalnum():
        return text.replace(secret, MASK)
    start, end = r"(?:(?<![^\W_])|(?<=\\[nrt])|(?<=%[0-9A-F]{2}))", r"(?![^\W_])"
    if secret.isdigit():
        start, end = start + r"(?<!\d\.)", end + r"(?!\.\d)"
    return re.sub(start + re.escape(secret) + end, MASK, text)
