# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import absolute_import, division, print_function

__metaclass__ = type


from ansible_collections.dbfleet.upgrade.plugins.module_utils._operations import calls, cloudant_config_info


def test_files_come_in_the_order_in_which_couchdb_reads_them(tmp_path):
    for name in (
        "local.d/b.ini",
        "local.d/a.ini",
        "local.d/a.ini.bak",
        "local.ini",
        "default.d/z.ini",
        "default.ini",
        "vm.args",
    ):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(u"of " + name)
    found = cloudant_config_info.info(str(tmp_path))
    names = ["default.ini", "default.d/z.ini", "local.ini", "local.d/a.ini", "local.d/b.ini"]
    assert found["files"] == [
        {"path": str(tmp_path / name), "content": "of " + name, "writable": True} for name in names
    ]
    assert found["vm_args"] == "of vm.args"


def test_hidden_files_are_read_and_dangling_links_are_listed(tmp_path):
    directory = tmp_path / "local.d"
    directory.mkdir()
    (directory / ".hidden.ini").write_text(u"[a]")
    dangling = [directory / ".#a.ini", directory / "b.ini"]
    for link in dangling + [tmp_path / ".#local.ini"]:
        link.symlink_to("ann@db1.4711")
    found = cloudant_config_info.info(str(tmp_path))
    assert [file["path"] for file in found["files"]] == [str(directory / ".hidden.ini")]
    assert found["dangling_links"] == [str(link) for link in dangling]


def test_invalid_utf_8_is_tolerated(tmp_path):
    (tmp_path / "local.ini").write_bytes(b"[admins]\n; caf\xe9\na = b\n")
    found = cloudant_config_info.info(str(tmp_path))
    assert found["files"][0]["content"] == u"[admins]\n; caf\ufffd\na = b\n"
    assert found["vm_args"] == ""


def test_a_directory_without_configuration_has_no_files(tmp_path):
    assert cloudant_config_info.info(str(tmp_path / "none")) == {"changed": False, "files": [], "vm_args": ""}


def test_an_oversized_file_fails_without_a_traceback(tmp_path):
    (tmp_path / "local.ini").write_bytes(b";" * ((4 << 20) + 1))
    call = {"module": "cloudant_config_info", "arguments": {"etc_dir": str(tmp_path)}}
    [result] = calls.run_calls([dict(call, check_mode=False, stops_at=[])], False)
    assert "local.ini exceeds the limit of 4 MiB" in result["msg"]
