# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The edits of a node's ini files, and the findings about them."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config import (
    config,
    config_checks,
    defaults,
    ini,
    live_file,
    marked,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._couchdb.config.own_settings import (
    EMPTIED_TEXT,
    FORMATS_FILE,
    FORMATS_TEXT,
    OwnSettings,
    release,
)
from ansible_collections.dbfleet.upgrade.plugins.module_utils._errors import FleetError

LAST = "local.d/10-admins.ini"
ADMINS = "[admins]\nadmin = -pbkdf2-aa,bb,10\n"
BEGIN, END = ("; {0} what the former release can read, by dbfleet.upgrade\n".format(mark) for mark in ("BEGIN", "END"))
# What CouchDB makes of the released block when two settings are made through its API.
WRITTEN_INTO = (
    ADMINS + BEGIN + "[couchdb]\nwrite_xxhash_checksums = false\nmax_document_size = 9\n\n"
    "[chttpd_auth]\nupgrade_hash_on_auth = false\n" + END + "timeout = 3600\n"
)
DEFAULT_INI = "[couchdb]\n;max_document_size = 8000000\n[chttpd_auth]\n;timeout = 600 ; seconds\n;iterations = 10\n[log]\n;level = info\n"
FLAG = config.IN_MAINTENANCE


class Node(object):
    def __init__(self, directory):
        self.etc, self.state = str(directory / "etc"), str(directory / "state")
        self.write("default.ini", DEFAULT_INI)
        self.write("local.ini", "[chttpd]\nbind_address = 0.0.0.0\n")
        self.write(LAST, ADMINS)

    def write(self, name, text):
        path = os.path.join(self.etc, name)
        if not os.path.isdir(os.path.dirname(path)):
            os.makedirs(os.path.dirname(path))
        with open(path, "wb") as target:
            target.write(text if isinstance(text, bytes) else text.encode("utf-8"))

    def back_up(self, change, name, text):
        self.write(os.path.join(self.state, "backup", "couchdb-" + change, "files", self.etc[1:], name), text)

    def text(self, name=LAST):
        return live_file.read(os.path.join(self.etc, name))

    def settings(self, version):
        return ini.effective([live_file.read(path) for path in config.ini_files(self.etc)], release(version))

    def prepare(self, source, version, members=(), apply=True):
        return OwnSettings(self.etc, self.state).prepare(source, version, members, apply)

    def change(self, source, version, members=()):
        self.prepare(source, version, members)
        assert self.settings(version)[FLAG] == "true"
        OwnSettings(self.etc, self.state).settle(version, True)

    def findings(self, version, target, scripts=(), arguments=()):
        params = {"etc_dir": self.etc, "state_dir": self.state, "version": version, "target": target, "members": []}
        return {
            one["id"]: one["message"] + ". " + one["remedy"]
            for one in config_checks.check(params, list(scripts), arguments)
        }


@pytest.fixture
def node(tmp_path):
    return Node(tmp_path)


@pytest.mark.parametrize(
    "text",
    [
        b"[admins]\na = b\n",
        b"[couchdb]\nuuid = 1\n; last\n\n[admins] ; caf\xe9\na = b\n",
        b"[couchdb]\r\nmaintenance_mode=false ; ours\r\n",
        b"[couchdb]\nmaintenance_mode = nolb\n[log]\n[couchdb]\nmaintenance_mode = false\n",
        b"[couchdb]\n[log]\n",
        b"[admins]\na = b",
        b"[couchdb]\r\nuuid = 1 \t",
        b"[admins]\na = b\n\n  ",
        b"[couchdb]\r\nmaintenance_mode =\r\n; last",
        b"",
    ],
)
@pytest.mark.slow
def test_the_flag_counts_in_every_version_and_leaves_no_trace(node, text):
    node.write(LAST, text)
    os.chmod(os.path.join(node.etc, LAST), 0o640)
    before = node.text()
    assert node.prepare("3.2.2", "3.3.1", apply=False) and node.text() == before
    assert node.prepare("3.2.2", "3.3.1") and not node.prepare("3.2.2", "3.3.1")
    assert [node.settings(version)[FLAG] for version in ("3.2.2", "3.3.1", "3.5.2")] == ["true"] * 3
    node.change("3.2.2", "3.3.1")
    assert node.text() == before
    assert os.stat(os.path.join(node.etc, LAST)).st_mode & 0o777 == 0o640


def test_a_setting_that_couchdb_adds_below_the_flag_keeps_its_section(node):
    node.prepare("3.2.2", "3.3.1")
    node.write(LAST, node.text().replace("true", "false") + "max_dbs_open = 7\n")
    OwnSettings(node.etc, node.state).settle("3.3.1", True)
    assert node.text() == ADMINS + "[couchdb]\nmax_dbs_open = 7\n"


def test_released_blocks_go_without_what_couchdb_wrote_into_them(node):
    node.write(LAST, WRITTEN_INTO)
    node.back_up("3.3.1-3.4.3", LAST, ADMINS)
    node.back_up("3.4.3-3.5.2", LAST, WRITTEN_INTO)
    node.change("3.4.3", "3.5.2")
    assert node.text() == ADMINS + "[couchdb]\nmax_document_size = 9\n\n[chttpd_auth]\ntimeout = 3600\n"
    assert node.settings("3.5.2")[marked.FORMATS[0]] == "false"
    node.write(LAST, ADMINS)
    assert list(node.findings("3.5.2", "3.5.2")) == ["format-former"]


def test_a_value_that_the_operator_set_in_a_released_block_stays(node):
    node.write(LAST, WRITTEN_INTO.replace("on_auth = false", "on_auth = true"))
    node.change("3.5.2", "3.4.3")
    assert ini.values(node.text(), marked.FORMATS[1]) == ["true"]


def test_the_flags_of_an_interrupted_released_run_are_cleared(node):
    block = "; BEGIN {0}, by dbfleet.upgrade\n[couchdb]\nmaintenance_mode = true\n; END {0}, by dbfleet.upgrade\n"
    node.write(LAST, block.format("maintenance mode") + "uuid = 1\n" + ADMINS + block.format("out of service"))
    node.change("3.2.2", "3.3.1")
    assert node.text() == "[couchdb]\nuuid = 1\n" + ADMINS


def test_the_formats_last_through_a_chain_of_upgrades_and_rollbacks(node):
    kept = []
    for source, version in [("3.3.1", "3.4.3"), ("3.4.3", "3.5.2"), ("3.5.2", "3.4.3"), ("3.4.3", "3.3.1")]:
        node.back_up("3.3.1-3.4.3", LAST, ADMINS)
        node.change(source, version)
        kept.append(node.settings(version).get(("couch_httpd_auth", "pbkdf2_prf")))
    assert kept == ["sha", "sha", "sha", None]
    assert node.text() == ADMINS


@pytest.mark.parametrize(("members", "kept"), [((), False), (("3.3.1",), True)])
def test_without_a_backup_the_formats_stay_only_for_old_members(node, members, kept):
    node.change("3.3.1", "3.4.3")
    node.change("3.4.3", "3.5.2", members)
    assert node.text(FORMATS_FILE) == (FORMATS_TEXT if kept else EMPTIED_TEXT)


def test_formats_that_were_off_are_not_turned_on_again(node):
    node.back_up("3.3.1-3.5.0", LAST, ADMINS)
    node.change("3.5.0", "3.5.2")
    assert not node.text(FORMATS_FILE)


def test_administrators_hashes_are_spelled_for_the_old_version(node):
    node.write(LAST, "[admins]\na = -pbkdf2:sha-aa,bb,10\nb = -pbkdf2:sha256-cc,dd,10\n")
    node.change("3.5.2", "3.4.3")
    assert "-pbkdf2:sha-aa" in node.text()
    node.change("3.4.3", "3.3.1")
    assert node.text() == "[admins]\na = -pbkdf2-aa,bb,10\nb = -pbkdf2:sha256-cc,dd,10\n"


def test_an_edit_that_would_change_another_setting_writes_nothing(node):
    with pytest.raises(FleetError, match=r"would also change \[admins\] admin"):
        live_file.edit(os.path.join(node.etc, LAST), lambda text: text.replace("[admins]", "[log]"), [FLAG])
    assert node.text() == ADMINS


@pytest.mark.parametrize("moment", ["before the rename", "into the replaced file", "over the new file"])
def test_a_concurrent_write_of_couchdb_is_kept(node, moment):
    path, pauses = os.path.join(node.etc, LAST), []
    with open(path, "ab", 0) as opened:

        def pause(_seconds):
            pauses.append(None)
            if (len(pauses), moment) in [(1, "before the rename"), (2, "into the replaced file")]:
                opened.write(b"joe = secret\n")
            elif (len(pauses), moment) == (2, "over the new file"):
                node.write(LAST, ADMINS + "joe = secret\n")

        live_file.edit(path, lambda text: ini.put(text, FLAG, "true"), [FLAG], pause)
    assert node.text() == ADMINS + "joe = secret\n[couchdb]\nmaintenance_mode = true\n"


@pytest.mark.parametrize(
    ("version", "expected"), [((3, 2), "a;b"), ((3, 3, 1), "c"), ((3, 3, 3), "c;d"), ((3, 5), "c;d")]
)
def test_each_version_reads_in_its_own_way(version, expected):
    found = ini.effective(["[s]\ngone = 1\n", "[s]\nk = a;b\nk = c;d ; note\ngone = \n"], version)
    assert (found["s", "k"], ("s", "gone") in found) == (expected, version >= (3, 4))


def test_defaults_are_read_from_comments_and_active_lines():
    text = "[a]\n;one = 1; why\n; example = 2\n;two = x\n;two = y\n;[b]\n;three = 3\nfour = 4\n"
    assert defaults.documented(text) == {("a", "one"): "1", ("a", "two"): None, ("b", "three"): "3", ("a", "four"): "4"}


def test_the_harm_of_an_earlier_release_is_named(node):
    node.back_up("3.4.3-3.5.2", LAST, WRITTEN_INTO)
    node.write(LAST, marked.cut_out(WRITTEN_INTO))
    found = node.findings("3.5.2", "3.5.2")
    assert sorted(found) == ["administrator-stray", "settings-lost"]
    assert ": timeout." in found["administrator-stray"]
    assert "[chttpd_auth] timeout, [couchdb] max_document_size" in found["settings-lost"]
    assert "3600" not in str(found.values()).replace(node.state, "")
    node.write(LAST, ADMINS + "[couchdb]\nmax_document_size = 9\n[chttpd_auth]\ntimeout = 1\n")
    assert node.findings("3.5.2", "3.5.2") == {}


@pytest.mark.parametrize(("target", "severity"), [("3.5.3", "blocker"), ("3.5.2", "warning"), ("3.4.3", "warning")])
def test_lost_settings_stop_only_an_upgrade(node, target, severity):
    node.back_up("3.4.3-3.5.2", LAST, WRITTEN_INTO)
    node.write(LAST, marked.cut_out(WRITTEN_INTO))
    params = {"etc_dir": node.etc, "state_dir": node.state, "version": "3.5.2", "target": target, "members": []}
    severities = {found["id"]: found["severity"] for found in config_checks.check(params, [])}
    assert severities["settings-lost"] == severity


def test_a_removal_by_hand_is_recognized_without_a_backup(node):
    others = "[log]\nlevel = info\niterations = 5\n[couch_httpd_auth]\ntimeout = 5\n"
    node.write(LAST, "max_document_size = 9\n" + ADMINS + "timeout = 1\n" + others)
    assert node.findings("3.5.2", "3.5.2") == {}
    os.mkdir(node.state)
    found = node.findings("3.5.2", "3.5.2")
    assert ": timeout." in found["administrator-stray"]
    assert ": [] max_document_size, [log] iterations." in found["settings-misplaced"]


def test_a_released_block_comes_with_safe_advice(node):
    node.write(LAST, WRITTEN_INTO)
    assert "never a section header" in node.findings("3.4.3", "3.4.3")["format-marked"]


@pytest.mark.parametrize(
    ("own", "expected"),
    [
        ("[chttpd_auth]\niterations = 5000\n", "format-former"),
        ("[couchdb]\nwrite_xxhash_checksums = true\n", "format-overridden"),
        ("[couch_httpd_auth]\npbkdf2_prf = sha256\n", "format-overridden"),
    ],
)
def test_the_operators_value_wins_and_is_named_if_it_prevents_the_rollback(node, own, expected):
    node.write(LAST, own)
    assert list(node.findings("3.3.1", "3.5.2")) == [expected]
    node.change("3.3.1", "3.5.2")
    assert node.text() == own


def test_a_server_that_does_not_read_the_formats_file_is_named(node):
    arguments = ["-couch_ini", "etc/default.ini", "etc/local.ini", "-config", "default.d"]
    assert list(node.findings("3.3.1", "3.5.2", arguments=arguments)) == ["format-overridden"]
    assert list(node.findings("3.3.1", "3.5.2", arguments=arguments[:2] + ["etc/default.d/"])) == ["format-former"]


def test_a_setting_that_the_old_version_lacks_stops_the_rollback(node):
    node.back_up("3.3.1-3.5.2", "default.ini", DEFAULT_INI)
    node.change("3.3.1", "3.5.2")
    node.write("default.ini", DEFAULT_INI + "[couchdb]\n;js_engine = spidermonkey\n;maintenance_mode = false\n")
    node.write(LAST, "[couchdb]\nmax_document_size = 9\n[ours]\na = b\n")
    node.prepare("3.5.2", "3.3.1")  # an interrupted rollback has left its flag
    assert node.findings("3.5.2", "3.3.1") == {}
    node.write(LAST, "[couchdb]\njs_engine = quickjs\n")
    assert ": [couchdb] js_engine." in node.findings("3.5.2", "3.3.1")["settings-unsupported"]


@pytest.mark.parametrize(
    "section, key, listed_before",
    [
        ("chttpd", "require_valid_user_except_for_up", "[chttpd]\n; require_valid_user_except_for_up = false\n"),
        ("couchdb", "delete_after_rename", ""),
    ],
)
def test_a_setting_that_the_old_version_reads_without_listing_a_default_is_supported(node, section, key, listed_before):
    node.back_up("3.3.1-3.5.2", "default.ini", DEFAULT_INI + listed_before)
    node.change("3.3.1", "3.5.2")
    node.write("default.ini", DEFAULT_INI + "[{0}]\n;{1} = false\n".format(section, key))
    node.write(LAST, "[{0}]\n{1} = true\n".format(section, key))
    assert node.findings("3.5.2", "3.3.1") == {}


OLD_SCRIPT = "grep '^bind_address' /opt/couchdb/etc/local.ini; grep '^-setcookie'; sed s/x/-setcookie ${cookie}/"
NEW_SCRIPT = "sed -n '/bind_address =/ s/.*=//p'"
TWO_SECTIONS = "[chttpd]\nbind_address = ::\n[prometheus]\nbind_address = ::\n"


@pytest.mark.parametrize(
    ("script", "name", "text", "fails"),
    [
        (OLD_SCRIPT, "local.ini", TWO_SECTIONS, True),
        (OLD_SCRIPT, "local.ini", "[chttpd]\nbind_address = ::\n;bind_address = ::\n", False),
        (OLD_SCRIPT, LAST, TWO_SECTIONS, False),
        (OLD_SCRIPT, "vm.args", "-setcookie a\n-setcookie b\n", True),
        (OLD_SCRIPT, "vm.args", "-setcookie a/b\n", True),
        (OLD_SCRIPT, "vm.args", "# -setcookie a/b\n-setcookie c\n", False),
        (NEW_SCRIPT, "local.ini", TWO_SECTIONS, False),
        (NEW_SCRIPT, LAST, TWO_SECTIONS + "[chttpd]\nport = 1\nbind_address = any\n", True),
        ("", "local.ini", TWO_SECTIONS, False),
    ],
)
def test_a_file_on_which_a_package_script_fails_is_named_in_both_directions(node, script, name, text, fails):
    node.write(name, text)
    for version, target in [("3.2.2", "3.3.1"), ("3.3.1", "3.2.2")]:
        assert ("package-script-fails" in node.findings(version, target, [script])) == fails


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file away")
def test_the_formats_file_already_has_the_owner_that_the_package_gives_it(node):
    path = os.path.join(node.etc, FORMATS_FILE)
    node.write("default.d/README", "")
    os.chown(os.path.dirname(path), 5984, 5984)
    OwnSettings(node.etc, node.state).prepare("3.3.1", "3.5.2", [], apply=True)
    assert (os.stat(path).st_uid, os.stat(path).st_gid) == (5984, 5984)
