# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._host import unit_files


@pytest.mark.parametrize(
    ("text", "variables"),
    [
        ("A=1\nA=2\n", {"A": "2"}),
        (" A = b c \t\n", {"A": "b c"}),
        ("A=\n", {"A": ""}),
        ("A\nexport B=1\n1C=1\n#D=1\n;E=1\n", {}),
        ("A='x\\y' \"z\"w\n", {"A": "x\\yzw"}),
        ('A="\\$x \\n \\\nz"\n', {"A": "$x \\n z"}),
        ("A=x\\\ny\\z\n", {"A": "xyz"}),
        ("A=x'y' # z\n", {"A": "x'y' # z"}),
        ("A='x\nB=1\n", {"A": "x\nB=1\n"}),
    ],
)
def test_environment_file(tmpdir, text, variables):
    tmpdir.join("default").write(text)
    assert unit_files.file_variables([str(tmpdir.join("default"))], 254) == variables


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("", []),
        ("a \"b c\"d 'e f'", ["a", "b cd", "e f"]),
        (r"a\sb \x41\101\t\q", ["a b", "AA\tq"]),
        (r"$'a\nb' c\ d \"e", ["a\nb", "c d", '"e']),
    ],
)
def test_words(text, words):
    assert unit_files.words(text) == words


@pytest.mark.parametrize(
    ("text", "command"),
    [
        ("/bin/db -v", ["/bin/db", "-v"]),
        ("-+/bin/db 'a b'", ["/bin/db", "a", "b"]),
        ("-@/bin/db name -v", ["/bin/db", "-v"]),
        ("/bin/db@1 -v", ["/bin/db@1", "-v"]),
        ("{ path=/bin/db ; argv[]=name -v ; ignore_errors=no }", ["/bin/db", "-v"]),
        ("{ path=/my db ; argv[]=/my db -v }", ["/my db", "-v"]),
    ],
)
def test_command(text, command):
    assert unit_files.commands({"ExecStart": [text]}) == [command]


def test_directives_come_from_the_service_section_of_each_file(tmpdir):
    main, drop_in = tmpdir.join("main"), tmpdir.join("drop-in")
    main.write("[Unit]\nA=unit\n[Service]\nA=%p %i \\\n# comment\n%% %z\nB=1\nC=1\n")
    drop_in.write("A=no section\n[Service]\nB=\nC = 2\n")
    assert unit_files.directives([str(main), str(drop_in)], "db@a.service") == {
        "A": ["db a  % %z"],
        "B": [],
        "C": ["1", "2"],
    }


def test_optional_environment_files_are_marked():
    unit = {"EnvironmentFiles": ["/a (ignore_errors=yes)", "/b (ignore_errors=no)"], "EnvironmentFile": ["-/c"]}
    assert unit_files.file_patterns(unit) == ["-/a", "/b", "-/c"]


@pytest.mark.parametrize(("text", "is_stale"), [("", False), ("[Service]\n", True)])
def test_a_new_drop_in_needs_a_reload_unless_it_is_empty(tmpdir, text, is_stale):
    tmpdir.join("etc/systemd/system/db.service.d/a.conf").write(text, ensure=True)
    assert unit_files.is_stale({"Id": ["db.service"]}, str(tmpdir)) is is_stale
