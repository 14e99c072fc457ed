# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import tempfile

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import command, execution


@pytest.fixture
def program(tmpdir, monkeypatch):
    monkeypatch.setattr(execution, "COPIES", str(tmpdir.join("copies")))
    tmpdir.join("influxd").write("#!/bin/sh\necho $0\n")
    tmpdir.join("influxd").chmod(0o755)
    return str(tmpdir.join("influxd"))


def test_a_program_runs_in_place(program):
    with execution.runnable(program) as path:
        assert path == program


def test_with_noexec_a_copy_runs_and_none_stays(program, tmpdir, monkeypatch):
    monkeypatch.setattr(execution, "is_noexec", lambda path: path == program)
    tmpdir.ensure("copies/99999999/influxd")
    with execution.runnable(program) as path:
        assert command.run_command([path]).out.startswith(execution.COPIES)
    assert not os.path.exists(execution.COPIES)


def test_a_copy_outlasts_that_of_another_program(program, tmpdir, monkeypatch):
    other = str(tmpdir.ensure("other"))
    monkeypatch.setattr(execution, "is_noexec", lambda path: path in (program, other))
    with execution.runnable(program) as path:
        with execution.runnable(other):
            pass
        assert os.path.isfile(path)
    assert not os.path.exists(execution.COPIES)


def test_without_any_place_the_error_names_the_variable(program, monkeypatch):
    monkeypatch.setattr(execution, "is_noexec", lambda path: True)
    with pytest.raises(FleetError, match=r"noexec.*fleet_state_dir"), execution.runnable(program):
        pass


def test_an_installer_unpacks_where_programs_may_run(program, monkeypatch):
    monkeypatch.setattr(execution, "is_noexec", lambda path: path == "/tmp")
    with execution.self_extracting(["mktemp"]) as argv:
        assert command.run_command(argv).out.startswith(execution.COPIES)
    assert not os.path.exists(execution.COPIES)


def test_a_private_tmpdir_is_not_handed_to_another_user(tmpdir, monkeypatch):
    tmpdir.chmod(0o700)
    monkeypatch.setattr(tempfile, "tempdir", str(tmpdir))
    made = execution.shared_temporary_directory("dbfleet-test-")
    os.rmdir(made)
    assert os.path.dirname(made) == "/tmp"


def test_only_package_managers_get_the_proxy(monkeypatch):
    monkeypatch.setenv("https_proxy", "http://proxy.invalid")
    argv = ["printenv", "https_proxy"]
    assert (command.run_with_proxies(argv).out, command.run_command(argv).out) == ("http://proxy.invalid\n", "")
