# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The lab's InfluxDB packages as files, and the commands that offer them in a dnf or zypper repository."""

from __future__ import annotations

from conftest import packages

OLD, NEW = packages() / "influxdb_1.3.9_amd64.deb", packages() / "influxdb_1.4.3_amd64.deb"
BOTH = {
    "deb": {"file": str(packages() / "influxdb_1.4.3_amd64.deb")},
    "rpm": {"file": str(packages() / "influxdb-1.4.3.x86_64.rpm")},
}
LAB = "[lab]\\nname=lab\\nbaseurl=file:///srv/lab\\ngpgcheck=0\\n"
REPOSITORIES = {
    "dnf": f"""
        printf '{LAB}' > /etc/yum.repos.d/lab.repo
        printf '[main]\\nenabled = 0\\n' > /etc/dnf/plugins/local.conf""",
    "zypper": f"""
        printf '{LAB}' > /etc/zypp/repos.d/lab.repo""",
}
"""Commands that configure a repository. Debian's dnf enables a local one that does not work."""
TOOLS = {"dnf": "dnf,dnf-plugins-core,createrepo-c", "zypper": "zypper,createrepo-c"}
FRESH = {"dnf": "dnf -q makecache", "zypper": "zypper -q -n refresh"}
