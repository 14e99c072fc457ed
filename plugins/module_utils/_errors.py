# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The one exception of the collection, how its message lists names, and the one place where a module ends and masks its secrets."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import re

try:
    from typing import Any, Callable, Dict, Iterable, List, Optional  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

MASK = "********"
MESSAGE_KEY = re.compile(r"(^|_)(msg|message|error|exception|warning|problem|reason|refusal|log|stdout|stderr|output)s?(_|$)")
"""Keys of a result below which sentences may quote a server or a program."""
SHORT_SECRET = 8
"""Shorter secrets are masked as whole words only: "********istrator" would give the password away."""


class FleetError(Exception):
    """Something a person has to know: what was found, what was expected, what to do.

    found, expected and remedy are sentences without a final full stop; facts are returned by the module beside the message
    (for example reason='credentials'), so that a caller can decide without reading prose.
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


def some(names, most=10):
    # type: (List[str], int) -> str
    """Names as a message has them: the first ones, and how many more there are."""
    # The table of paths is read without Ansible too (make real).
    from ansible.module_utils.common.text.converters import to_native

    more = " and {0} more".format(len(names) - most) if len(names) > most else ""
    return ", ".join(to_native(name) for name in names[:most]) + more


def run(module, action):
    # type: (Any, Callable[[], Dict[str, Any]]) -> None
    """End the module with what action() returns; a FleetError becomes a failure that a person can act on."""
    try:
        result, end = action(), module.exit_json
    except FleetError as error:
        result, end = dict(error.facts, failed=True, msg=str(error)), module.fail_json
    if module.no_log_values:
        result = without_secrets(result, module.params, module.no_log_values)
        module.no_log_values = set()
    # Outside the handler: ansible-core 2.19 and later would add the unmasked exception to the traceback.
    end(**result)


def without_secrets(result, params, secrets):
    # type: (Dict[str, Any], Dict[str, Any], Iterable[str]) -> Dict[str, Any]
    """Return a result with its invocation, masked in place of Ansible's no_log masking.

    Ansible replaces a secret wherever it occurs, so the password "admin" or "1" corrupts user names, counts and versions. Here it
    is masked where it can appear as a secret: in the invocation, in messages, as the password of a URL, and in all text of a
    failure but its reason.
    """
    from ansible.module_utils.common.parameters import remove_values

    masker = _Masker(secrets)
    failed = bool(result.get("failed"))
    masked = {key: masker.mask(value, key, False, failed and key != "reason") for key, value in result.items()}
    return dict(masked, invocation={"module_args": remove_values(params, secrets)})


class _Masker(object):
    """Masks secrets in the text of a nested value. Keys, numbers and booleans never change."""

    def __init__(self, secrets):
        # type: (Iterable[str]) -> None
        from ansible.module_utils.common.text.converters import to_text

        self._to_text = to_text
        self._secrets = sorted((to_text(secret) for secret in secrets if secret), key=len, reverse=True)

    def mask(self, value, key, in_message, always):
        # type: (Any, Any, bool, bool) -> Any
        if isinstance(value, (int, float)) or value is None or not self._secrets:
            return value
        in_message = in_message or bool(MESSAGE_KEY.search(self._to_text(key)))
        if isinstance(value, dict):
            return {name: self.mask(item, name, in_message, always) for name, item in value.items()}
        if isinstance(value, (list, tuple, set)):
            return [self.mask(item, "", in_message, always) for item in value]
        text = masked = self._to_text(value)
        is_message = always or (in_message and " " in text) or ". Expected: " in text or ". What to do: " in text
        for secret in self._secrets:
            if secret in masked:
                masked = _mask_word(masked, secret) if is_message else masked.replace(":" + secret + "@", ":" + MASK + "@")
        return value if masked == text else masked


def _mask_word(text, secret):
    # type: (str, str) -> str
    """A word also begins after an escape sequence, and does not end at the dots of a version or an address."""
    if len(secret) >= SHORT_SECRET or not secret.isalnum():
        return text.replace(secret, MASK)
    start, end = r"(?:(?<![^\W_])|(?<=\\[nrt])|(?<=%[0-9A-F]{2}))", r"(?![^\W_])"
    if secret.isdigit():
        start, end = start + r"(?<!\d\.)", end + r"(?!\.\d)"
    return re.sub(start + re.escape(secret) + end, MASK, text)
