# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The package manager's rules, the service's definition, and new revisions of a version."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import couchdb_fleet as couchdb
import influxdb_enterprise_fleet as enterprise
import pytest
from conftest import Fleet, packages, refused
from host_changes import put
from outcomes import done
from package_sources import BOTH, NEW, OLD, REPOSITORIES, TOOLS
from runs import phrase
from swaps import SwapStep, kill_run_and_swap
from vendor_versions import needs

from dbfleet_lab.packaging import variants

Start = Callable[..., Any]
OFFERED = {"repository": "influxdb"}
UNIT = "/lib/systemd/system/influxdb.service"
KEY = "gpg -q --batch --passphrase '' --quick-generate-key lab@localhost rsa2048 sign; gpg --armor --export > /srv/lab.asc"


@pytest.mark.sample
def test_dnf_signatures_locks_and_revisions(fleet: Start, tmp_path: Path) -> None:
    one = fleet("--image", "rhel8", "--with", TOOLS["dnf"] + ",gnupg", fleet_package=OFFERED)
    put(one, "influx1", *(variants.influxdb_rpm(NEW, tmp_path, release) for release in ("1.el9_3", "2.el9_5.1")))
    publish = "cd /srv/lab; createrepo_c -q .; dnf -q clean all; dnf -q makecache"
    configure = REPOSITORIES["dnf"].replace("gpgcheck=0", "gpgcheck=1")
    one.sh("influx1", f"set -e; mkdir -p /etc/yum.repos.d; {configure}; {publish}")
    message = refused(one, "package-repository").message("package-repository")
    assert phrase("no valid signature") in message and "gpgcheck" in message
    one.sh(
        "influx1",
        f"set -e; {KEY}; rpmsign -D '_gpg_name lab@localhost' -D '__gpg /usr/bin/gpg' --addsign /srv/lab/*.rpm; {publish}",
    )
    run = refused(one, "package-repository")
    assert phrase("key that rpm lacks") in run.message("package-repository")
    assert "rpm --import" in run.remedy("package-repository")
    one.sh(
        "influx1",
        """set -e; rpm --import /srv/lab.asc; cd /etc/dnf; echo localpkg_gpgcheck=1 >> dnf.conf
        printf '[main]\\nenabled=1\\nlocklist=/etc/dnf/locks\\n' > plugins/versionlock.conf; touch locks""",
    )
    assert "localpkg_gpgcheck" in refused(one, "package-refused", fleet_package=BOTH).message("package-refused")
    one.sh("influx1", "echo 'influxdb-0:1.3.9-1.*' > /etc/dnf/locks")
    assert one.run().code != 0
    one.sh("influx1", ": > /etc/dnf/locks; echo '%_pkgverify_level all' > /etc/rpm/macros.verify")
    done(one)
    assert one.sh("influx1", "rpm -q influxdb") == "influxdb-1.4.3-2.el9_5.1.x86_64"
    done(one, playbook="rollback", fleet_hosts="influxdb")  # The rebuilt package is exempt.
    assert one.sh("influx1", "rpm -q influxdb") == "influxdb-1.3.9-1.x86_64"


def test_apt_signatures_pins_and_revisions(fleet: Start, tmp_path: Path) -> None:
    one = fleet("--with", "apt-utils,gnupg", fleet_package=OFFERED)
    put(one, "influx1", OLD, NEW)
    one.sh(
        "influx1",
        """set -e; cd /srv/lab; apt-ftparchive packages . > Packages; apt-ftparchive release . > ../Release; mv ../Release .
        rm -f /etc/apt/sources.list.d/*; echo 'deb file:/srv/lab ./' > /etc/apt/sources.list
        apt-get update --allow-insecure-repositories""",
    )
    assert "authenticated" in refused(one, "package-repository").message("package-repository")
    one.sh(
        "influx1",
        f"""set -e; {KEY}; cp /srv/lab.asc /etc/apt/trusted.gpg.d/; cd /srv/lab; gpg --clearsign -o InRelease Release; apt-get update
        printf 'Package: influxdb\\nPin: version 1.3.*\\nPin-Priority: 1001\\n' > /etc/apt/preferences.d/influxdb""",
    )
    assert "1.3.9-1" in refused(one, "package-pinned").message("package-pinned")
    one.sh("influx1", "sed -i s/1.3/1.4/ /etc/apt/preferences.d/influxdb")
    assert done(one, fleet_target_version="v1.4.3").nodes["influx1"]["rollback_package"]["source"] == "repository"
    done(one, "nothing")
    (tmp_path / "2").mkdir()
    put(one, "influx1", variants.derive(NEW, tmp_path / "2", "+deb12u1"))
    one.sh(
        "influx1",
        """set -e; cd /srv/lab; rm *Release; apt-ftparchive packages . > Packages; apt-ftparchive release . > ../Release
        gpg --clearsign -o InRelease ../Release; apt-get update""",
    )
    done(one)
    assert one.sh("influx1", "dpkg-query -W -f '${Version}' influxdb") == "1.4.3-1+deb12u1"
    done(one, playbook="rollback", fleet_hosts="influxdb")
    assert one.sh("influx1", "dpkg-query -W -f '${Version}' influxdb") == "1.4.3-1"


@pytest.mark.sample
def test_the_unit_follows_the_package_unless_it_was_edited(fleet: Start, tmp_path: Path) -> None:
    """Into and out of the layout of 1.11.8."""
    shared, usual = "/usr/share/influxdb/scripts", "/usr/lib/influxdb/scripts"
    middle = {"file": str(variants.derive(NEW, tmp_path, edit=variants.wrapper_in(shared)))}
    last = variants.derive(packages() / "influxdb_1.8.10_amd64.deb", tmp_path, edit=variants.wrapper_in(usual))
    onward = {"fleet_target_version": "1.8.10", "fleet_package": {"file": str(last)}}
    one = fleet()
    done(one, fleet_package=middle)
    assert f"ExecStart={shared}" in one.sh("influx1", f"cat {UNIT}")
    one.sh("influx1", f"cp {UNIT} /root/unit; sed -i s/65536/4000/ {UNIT}; systemctl daemon-reload")
    script = "influxd-systemd-start.sh"
    assert f"{shared}/{script}" in refused(one, "service-file-dangling", **onward).message("service-file-dangling")
    one.sh(
        "influx1", f"cp /root/unit {UNIT}; systemctl daemon-reload; echo '# mine' >> {shared}/influxd-systemd-start.sh"
    )
    refused(one, "service-script-replaced", **onward)
    done(one, fleet_accept=["service-script-replaced"], **onward)
    assert f"ExecStart={usual}" in one.sh("influx1", f"cat {UNIT}; grep -r '# mine' /var/lib/dbfleet/backup/*/files")
    pid = one.sh("influx1", f"cp {UNIT} /root/new; echo '# mine' >> {UNIT}; systemctl daemon-reload; pgrep -x influxd")
    node = one.run(playbook="rollback", fleet_hosts="influxdb").nodes["influx1"]
    assert node["status"] == "refused" and f"{usual}/{script}" in node["reason"]
    assert one.sh("influx1", f"cp /root/new {UNIT}; systemctl daemon-reload; pgrep -x influxd") == pid
    done(one, playbook="rollback", fleet_hosts="influxdb")
    assert one.version("influx1") == "1.4.3"
    one.sh("influx1", f"cmp {UNIT} /root/unit")


def test_an_edited_logrotate_file_outlasts_its_rpm(fleet: Start, tmp_path: Path) -> None:
    rotation = "/etc/logrotate.d/influxdb"

    def remove_rotation(tree: Path) -> None:
        (tree / rotation.lstrip("/")).unlink()
        (tree / "DEBIAN/conffiles").write_text("/etc/influxdb/influxdb.conf\n", encoding="utf-8")

    new = variants.influxdb_rpm(variants.derive(NEW, tmp_path, edit=remove_rotation), tmp_path)
    one = fleet("--image", "rhel8")
    show = "tail /etc/logrotate.d/influxdb* -v"
    before = one.sh("influx1", f"echo '# mine' >> {rotation}; {show}")
    assert done(one, fleet_package={"file": str(new)}).findings("logrotate-removed")
    assert one.sh("influx1", show) == before
    done(one, playbook="rollback", fleet_hosts="influxdb")
    assert one.sh("influx1", show) == before


def test_a_script_that_the_service_cannot_run_is_found_before_the_stop(fleet: Start, tmp_path: Path) -> None:
    def edit(tree: Path) -> None:
        variants.wrapper_in("/usr/lib/influxdb/scripts")(tree)
        (tree / "usr/lib/influxdb/scripts/influxd-systemd-start.sh").chmod(0o744)

    one = fleet()
    pid = one.sh("influx1", "pgrep -x influxd")
    run = one.run(fleet_package={"file": str(variants.derive(NEW, tmp_path, edit=edit))})
    assert "influxd-systemd-start.sh" in run.nodes["influx1"]["reason"], run.text
    assert (run.statuses(), one.sh("influx1", "pgrep -x influxd")) == ({"influx1": "rolled_back"}, pid)


def test_a_link_of_the_services_user_is_not_followed(fleet: Start) -> None:
    one = fleet()
    one.sh(
        "influx1",
        """set -e; systemctl stop influxdb; cd /var/lib/influxdb; mkdir -m 755 /srv/victim; cp -a meta/meta.db /srv/victim; rm -r meta
        chown root: /srv/victim/meta.db; chmod 644 /srv/victim/meta.db; runuser -u influxdb ln -- -s /srv/victim meta
        systemctl start influxdb""",
    )
    assert "/var/lib/influxdb/meta" in refused(one, "link-unsafe").message("link-unsafe")


REVISED: dict[str, tuple[tuple[str, ...], type[Fleet], str, str]] = {
    "influxdb_enterprise": (
        enterprise.OPTIONS,
        enterprise.Cluster,
        "1.1.2",
        enterprise.PACKAGE.replace("1.2.0", "1.1.2"),
    ),
    "cloudant_db": (("--product", "couchdb"), couchdb.Cluster, "3.2.2", "couchdb_3.2.2_amd64.deb"),
    "cloudant_lb": (
        ("--product", "couchdb", "--balancers", "2", "--data", "none"),
        Fleet,
        "2.6.12",
        "haproxy_2.6.12_amd64.deb",
    ),
}


@pytest.mark.parametrize("playbook", REVISED)
def test_a_new_revision_is_rolled_out_and_back(fleet: Start, tmp_path: Path, playbook: str) -> None:
    options, kind, version, file = REVISED[playbook]
    for source in packages().glob(file.replace("{{ influxdb_enterprise_package }}", "influxdb-*")):
        variants.derive(source, tmp_path / "new", "+u4")
    one = fleet(*options, kind=kind)
    target = {
        "playbook": playbook,
        "fleet_target_version": version,
        "fleet_package": {"file": str(tmp_path / "new" / file)},
    }
    nodes = ["lb1", "lb2"] if playbook == "cloudant_lb" else list(one.hosts)

    def revised() -> list[bool]:
        return ["+u4" in one.sh(node, "dpkg-query -W") for node in nodes]

    assert all("+u4" in node["revisions"][-1] for node in done(one, **target).nodes.values())
    assert all(revised())
    done(one, "nothing", **target)
    status = one.run(playbook="status", fleet_hosts=playbook)
    assert all(node["rollback_to"] for node in status.status_nodes), status.text
    done(one, playbook="rollback", fleet_hosts=playbook)
    assert not any(revised())


@needs("3.5.2")
def test_a_build_for_another_distribution_is_an_upgrade(fleet: Start, tmp_path: Path) -> None:
    """The name bookworm sorts before bullseye, so the rollback package is the newer one."""
    one = fleet("--product", "couchdb", "--version", "3.5.2", kind=couchdb.Cluster)
    bookworm = packages() / "couchdb_3.5.2_amd64.deb"
    put(one, "db1", bookworm)
    one.sh(
        "db1",
        """set -e; cd /srv/lab; dpkg-deb -R *.deb tree; sed -i '/^Version/s/~bookworm/~bullseye/' tree/DEBIAN/control
        dpkg-deb -Znone -b tree bullseye; DEBIAN_FRONTEND=noninteractive dpkg --force-confold -i bullseye
        systemctl restart couchdb; until curl -s 127.0.0.1:5984; do sleep 1; done""",
    )
    target = {"fleet_target_version": "3.5.2", "fleet_package": {"file": str(bookworm)}}

    def build() -> str:
        return one.sh("db1", "dpkg-query -W -f '${Version}' couchdb")

    kill_run_and_swap(one, lambda: one.start(**target), SwapStep("ready"), "db1")
    done(one, **target)
    assert build() == "3.5.2~bookworm"
    done(one, "nothing", **target)
    done(one, playbook="rollback", fleet_hosts="cloudant_db")
    assert build() == "3.5.2~bullseye"
