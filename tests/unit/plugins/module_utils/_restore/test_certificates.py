# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What a restore does to certificates, to links, and to the places where a server writes."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import os
import subprocess
import time

import pytest

from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup import manifest, writing
from ansible_collections.dbfleet.upgrade.plugins.module_utils._backup.meter import Meter
from ansible_collections.dbfleet.upgrade.plugins.module_utils._host.command import Result
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore import certificates
from ansible_collections.dbfleet.upgrade.plugins.module_utils._restore.file_survey import survey_files
from ansible_collections.dbfleet.upgrade.tests.unit.plugins.module_utils._restore import test_node_restore, test_undo

quick = test_node_restore.quick
packages = test_undo.packages
DAYS = {"old": 1, "new": 90}
PARTS = ("cert", "key")


@pytest.fixture(scope="module")
def pem(tmpdir_factory):
    """The texts of two certificates and their keys, by issue and part."""
    directory = tmpdir_factory.mktemp("pem")
    texts = {}
    for issue, days in DAYS.items():
        command = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=db -keyout key -out cert -days {0}".format(days)
        subprocess.check_call(command.split(), cwd=str(directory))
        texts[issue] = {part: directory.join(part).read() for part in PARTS}
    return texts


def link(path, target):
    path.dirpath().ensure_dir()
    if path.islink():
        path.remove()
    path.mksymlinkto(target, absolute=False)


class Site(object):
    """A server whose settings name a certificate and a key in the directory named. install() issues them."""

    def __init__(self, top, pem, layout):
        self.server = test_undo.Server(top)
        self.server.checks_files = False
        self.top = top
        self.pem = pem
        self.etc = self.server.root / "etc"
        self.named, self.install = layout(self)
        self.install("old")
        self.etc.join("local.ini").write("".join("{0}_file = {1}\n".format(part, self.path(part)) for part in PARTS))

    def path(self, part):
        return self.named / (part + ".pem")

    def write(self, directory, issue, suffix=""):
        for part in PARTS:
            directory.ensure(part + suffix + ".pem").write(self.pem[issue][part])

    def back_up(self, **more):
        options = {
            "state_dir": str(self.server.state),
            "directory": str(self.top / "backups"),
            "host": "db1",
            "name": "second",
            "product": "couchdb",
            "version": "1",
            "data": {"data": str(self.top / "link")},
            "configuration": [str(self.etc)],
            "supporting": [str(self.path(part)) for part in PARTS],
            "package": [str(self.top / "db.deb")],
            "server": {"members": ["db1"], "package": {"name": "db", "version": "1"}, "ready": {}},
            "proof": {},
        }
        backup = writing.Backup(dict(options, **more))
        backup.copy(test_node_restore.copy_data, Meter())
        backup.finish(False)

    def restore(self):
        return " ".join(self.server.restore(name="second")["notes"])

    def survey(self):
        path = str(self.top / "backups/db1/second")
        return survey_files(path, manifest.read(path))

    def served(self):
        return {part: self.path(part).read() for part in PARTS}


def plain(site):
    return site.top / "tls", lambda issue: site.write(site.top / "tls", issue)


def plain_in_etc(site):
    return site.etc, lambda issue: site.write(site.etc, issue)


def with_a_copy_in_etc(site):
    site.write(site.etc, "old", suffix="-copy")
    return plain_in_etc(site)


def _certbot(site, top):
    def install(issue):
        site.write(top / "archive", issue, suffix=issue)
        for part in PARTS:
            link(top / "live" / (part + ".pem"), top / "archive" / (part + issue + ".pem"))

    return top / "live", install


def certbot(site):
    return _certbot(site, site.top / "tls")


def certbot_in_etc(site):
    return _certbot(site, site.etc)


def from_etc_to_certbot(site):
    live, install = certbot(site)
    for part in PARTS:
        link(site.etc / (part + ".pem"), live / (part + ".pem"))
    return site.etc, install


def _linked_directory(site, top):
    def install(issue):
        site.write(top / issue, issue)
        top.join(issue).chmod(0o750)
        link(top / "current", top / issue)

    return top / "current", install


def linked_directory(site):
    return _linked_directory(site, site.top / "tls")


def linked_directory_in_etc(site):
    return _linked_directory(site, site.etc)


LAYOUTS = [
    plain,
    plain_in_etc,
    with_a_copy_in_etc,
    certbot,
    certbot_in_etc,
    from_etc_to_certbot,
    linked_directory,
    linked_directory_in_etc,
]
each_layout = pytest.mark.parametrize("layout", LAYOUTS, ids=lambda layout: layout.__name__)


@pytest.fixture
def site(tmpdir, pem, layout):
    backed_up = Site(tmpdir, pem, layout)
    backed_up.back_up()
    return backed_up


@each_layout
def test_a_renewed_certificate_stays(site, pem):
    settings = site.etc.join("local.ini").read()
    site.install("new")
    mode = site.named.stat().mode
    site.etc.join("local.ini").write("later")
    assert "{0} was changed after the backup, and stays".format(site.path("cert")) in site.restore()
    assert (site.served(), site.named.stat().mode) == (pem["new"], mode)
    assert site.etc.join("local.ini").read() == settings


@pytest.mark.parametrize("layout", [plain_in_etc, certbot_in_etc, from_etc_to_certbot, linked_directory_in_etc])
def test_also_with_a_backup_of_0_6_0_which_does_not_list_those_in_etc(tmpdir, pem, layout):
    site = Site(tmpdir, pem, layout)
    site.back_up(supporting=[])
    site.install("new")
    site.restore()
    assert site.served() == pem["new"]


@each_layout
def test_an_undo_keeps_it_too(site, pem):
    site.restore()
    site.install("new")
    assert site.server.undo()["changed"]
    assert site.served() == pem["new"]


@each_layout
def test_an_empty_machine_gets_the_backups_certificate(site, pem):
    site.etc.remove()
    site.top.ensure_dir("tls").remove()
    assert "certificate" not in site.restore()
    assert site.served() == pem["old"]


@each_layout
@pytest.mark.parametrize("part", PARTS)
@pytest.mark.parametrize("damage", [os.unlink, lambda path: open(path, "w").close()], ids=["lost", "emptied"])
def test_half_a_pair_returns_as_a_whole(site, pem, part, damage):
    site.install("new")
    damage(str(site.path(part).realpath()))
    assert "both are the backup's again" in site.restore()
    assert site.served() == pem["old"]


@pytest.mark.parametrize("layout", [from_etc_to_certbot])
def test_a_lost_configuration_does_not_rewind_shared_links(site, pem):
    site.install("new")
    site.etc.remove()
    site.restore()
    assert site.served() == pem["new"]


@pytest.mark.parametrize("layout", [certbot])
def test_a_link_to_the_data_is_corrected(site):
    link(site.top / "link", site.top.ensure("elsewhere/file").dirpath())
    site.restore()
    assert site.top.join("link").realpath() == site.server.root / "data"


@pytest.mark.parametrize("layout", [certbot, with_a_copy_in_etc])
def test_only_an_expired_certificate_that_will_be_served_is_named(site, monkeypatch):
    assert site.survey()["expired"] == []
    now = time.time()
    monkeypatch.setattr(time, "time", lambda: now + 2 * 86400)
    [expired] = site.survey()["expired"]
    assert expired["path"] == str(site.path("cert"))
    assert now < expired["time"] <= now + 86400
    site.install("new")
    assert site.survey()["expired"] == []


@pytest.mark.parametrize("layout", [plain])
def test_an_expired_certificate_gives_way_to_a_valid_one(tmpdir, pem, layout, monkeypatch):
    site = Site(tmpdir, pem, layout)
    site.install("new")
    site.back_up()
    site.install("old")
    now = time.time()
    monkeypatch.setattr(time, "time", lambda: now + 2 * 86400)
    site.restore()
    assert site.served() == pem["new"]


@pytest.mark.parametrize("layout", [plain])
def test_a_certificate_that_cannot_be_read_is_named_and_stays(tmpdir, pem, layout, monkeypatch):
    site = Site(tmpdir, pem, layout)
    site.back_up()
    site.install("new")
    assert site.survey()["unread_certificates"] == []
    monkeypatch.setattr(certificates, "run_command", lambda _argv, **_options: Result(127, "", "no openssl"))
    assert site.survey()["unread_certificates"] == [str(site.path("cert"))]
    site.restore()
    assert site.served() == pem["new"]


def test_a_log_returns_empty_and_only_if_it_is_missing(tmpdir, pem):
    site = Site(tmpdir, pem, plain)
    for name in ("lost/db.log", "kept/db.log"):
        tmpdir.ensure(name).write("lines")
    tmpdir.join("lost").chmod(0o750)
    site.back_up(placeholders=[str(tmpdir / "lost/db.log"), str(tmpdir / "kept/db.log")])
    tmpdir.join("lost").remove()
    site.restore()
    assert (tmpdir.join("lost/db.log").read(), tmpdir.join("kept/db.log").read()) == ("", "lines")
    assert tmpdir.join("lost").stat().mode & 0o777 == 0o750


def test_a_file_that_was_left_out_is_named_if_the_node_lacks_it(tmpdir, pem):
    site = Site(tmpdir, pem, plain)
    left_out = [{"setting": "typesdb", "path": str(tmpdir.ensure("types.db")), "reason": "it is large"}]
    site.back_up(left_out=left_out)
    assert site.survey()["missing"] == []
    tmpdir.join("types.db").remove()
    assert site.survey()["missing"] == left_out
