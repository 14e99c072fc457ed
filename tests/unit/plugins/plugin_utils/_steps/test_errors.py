# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._steps.errors import inspection_finding

UNCOMPILED = '  File "{}", line 3\n    from __future__ import annotations\nSyntaxError: future feature annotations is not defined\n'


@pytest.mark.parametrize(
    ("stream", "text", "is_old"),
    [
        ("module_stderr", UNCOMPILED.format("<stdin>"), True),
        ("msg", "Task failed: Action failed: The module interpreter '/usr/bin/python3' was not found.", True),
        ("module_stdout", UNCOMPILED.format("/root/.ansible/tmp/x/AnsiballZ_node_info.py"), True),
        (
            "module_stderr",
            'Traceback (most recent call last):\n  File "<stdin>", line 9\n' + UNCOMPILED.format("ours.py"),
            False,
        ),
    ],
)
def test_a_python_that_ansible_no_longer_supports_is_named(stream, text, is_old):
    result = {"msg": "MODULE FAILURE", "module_stdout": "", "module_stderr": "Shared connection closed.", stream: text}
    assert ("ansible-core 2.16" in inspection_finding(result)["remedy"]) == is_old


@pytest.mark.parametrize(
    "refusal",
    ["Ansible requires Python 3.9 or newer on the target", "ansible-core requires a minimum of Python version 3.9"],
)
def test_a_python_that_ansible_refuses_gets_a_core_that_works(refusal):
    message = f"Task failed: Module failed: {refusal}. Current version: 3.8.10 (default, Mar 18 2025) [GCC 9.4.0]"
    finding = inspection_finding({"msg": message}, "Detect")
    assert finding["message"] == "Detect: The node's Python 3.8.10 is too old for this ansible-core."
    assert "for 3.8, ansible-core 2.19" in finding["remedy"]
