# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._runtime import health, health_run

SECOND = 10**9


def described(**fields):
    return {"Config": {"Healthcheck": fields or None}}


@pytest.mark.parametrize(
    "test, argv",
    [
        (["CMD", "influx", "ping"], ["influx", "ping"]),
        (["CMD-SHELL", "curl -f localhost || exit 1"], ["/bin/sh", "-c", "curl -f localhost || exit 1"]),
        (["influx", "ping"], ["influx", "ping"]),
    ],
)
def test_each_form_gives_a_command_with_the_engines_defaults(test, argv):
    assert health.check_of(described(Test=test)) == health.Check(argv, 30, 30, 0, 3)


@pytest.mark.parametrize("fields", [{}, {"Test": ["NONE"]}, {"Test": [], "Interval": SECOND}, {"Test": ["CMD"]}])
def test_a_disabled_or_empty_check_is_none(fields):
    assert health.check_of(described(**fields)) is None


def test_patience_follows_the_start_period_and_the_retries():
    check = health.check_of(described(Test=["CMD", "true"], Interval=2 * SECOND, StartPeriod=5 * SECOND, Retries=4))
    assert (health.patience(check, 60), health.patience(check, 10)) == (13, 10)


def test_a_successor_keeps_its_own_fields_and_inherits_the_rest():
    old_image = described(Test=["CMD", "wget"])
    podman_image = {"Config": {}, "Healthcheck": {"Test": ["CMD", "curl"]}}
    inherits = described(Test=["CMD", "wget"], Retries=9)
    assert health.successor_check(inherits, old_image, podman_image) == health.Check(["curl"], 30, 30, 0, 9)
    assert health.successor_check(inherits, old_image, described()) is None
    assert health.successor_check(described(Test=["CMD", "own"]), old_image, podman_image).argv == ["own"]
    assert health.successor_check(described(Test=["NONE"]), old_image, podman_image) is None


@pytest.mark.parametrize(
    "state, status",
    [
        ({"Running": True, "Health": {"Status": "unhealthy"}}, "unhealthy"),
        ({"Running": True, "Healthcheck": {"Status": "healthy"}}, "healthy"),
        ({"Running": False, "Health": {"Status": "unhealthy"}}, ""),
        ({"Running": True}, ""),
    ],
)
def test_only_a_running_container_has_a_status(state, status):
    assert health.engine_status(dict(described(Test=["CMD", "true"]), State=state)) == status


class Shell:
    """An engine whose container is this machine."""

    def command(self, _arguments):
        return ["/bin/sh"]


@pytest.mark.parametrize(
    "argv, code",
    [
        (["/bin/sh", "-c", "echo 'exit code 0'; exit 3"], 3),
        (["/no/such/tool"], 127),
        (["test", "it's $x", "=", "it's $x"], 0),
    ],
)
def test_a_check_runs_with_its_exact_words(argv, code):
    assert health_run.run_check(Shell(), "db", health.Check(argv, 30, 30, 0, 3)) == code


def test_a_check_that_hangs_is_ended():
    check = health.Check(["sleep", "600"], -health_run.ENGINE_SECONDS, 30, 0, 3)
    assert health_run.run_check(Shell(), "db", check) == health_run.TIMED_OUT
