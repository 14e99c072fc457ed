# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validates settings with Ansible's argument specs, as a module would."""

from __future__ import annotations

from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.errors import UnsupportedError

from ...module_utils._errors import FleetError
from .._records import Facts


def validated(spec: dict[str, Any], values: Facts) -> dict[str, Any]:
    """Return the values, converted and with defaults. Raises FleetError for the first one that is not valid."""
    result = ArgumentSpecValidator(spec).validate(dict(values))
    if result.error_messages:
        error = result.errors[0]
        if isinstance(error, UnsupportedError):  # its message begins with the keys
            raise FleetError(f"Unsupported parameters: {error.msg}")
        raise FleetError(error.msg)
    return dict(result.validated_parameters)
