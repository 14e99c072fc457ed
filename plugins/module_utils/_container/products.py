# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the images of each product have in common."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from .._errors import FleetError
from .._release import number
from .._runtime.engine import variables
from .._runtime.launcher import TEMPORARY

try:
    from typing import Any, Dict  # noqa: F401 (read by type comments)
except ImportError:  # Python 2.7 on the node has no typing
    pass

Product = collections.namedtuple("Product", ["name", "port", "configuration", "variable", "command"])
"""configuration: its directories. variable and command give an image's version."""
PRODUCTS = {
    "influxd": Product(
        "influxdb", 8086, ["/etc/influxdb", "/etc/influxdb2", "/etc/defaults"], "INFLUXDB_VERSION", "influxd version"
    ),
    "beam.smp": Product(
        "couchdb", 5984, ["/opt/couchdb/etc"], "COUCHDB_VERSION", "grep -h vsn /opt/couchdb/lib/couch-*/ebin/couch.app"
    ),
}
"""By the server's program."""
_VERSION = re.compile(r"\d+\.\d+\.\d+(?:-c\d[\d.]*|[-~]?rc\d+)?")


def package_name(program, version):
    # type: (str, str) -> str
    """Return the name that this version has as a package."""
    return "influxdb2" if program == "influxd" and version.startswith("2.") else str(PRODUCTS[program].name)


def in_image(engine, image, script, user=""):
    # type: (Any, Dict[str, Any], str, str) -> Any
    """Run a shell script in an image, without mounts or network."""
    return engine.attempt(
        TEMPORARY + ["--network=none"] + ["--user=" + user] * bool(user) + [image["Id"]], data=script + "\n"
    )


def version_of(engine, image, program, trusted=True):
    # type: (Any, Dict[str, Any], str, bool) -> str
    """trusted: the image's variable suffices."""
    product = PRODUCTS[program]
    found = _VERSION.match(variables(image).get(product.variable, "")) if trusted else None
    if not found:
        result = in_image(engine, image, product.command)
        found = _VERSION.search(result.out)
        if not found:
            name = (image.get("RepoTags") or [image["Id"]])[0]
            problem = "The image {0} does not run {1} on this host: {2}".format(
                name, product.name, engine.error_of(result)
            )
            raise FleetError(
                problem, remedy="use an image that is built like the official one", reason="container-unsupported"
            )
    if "-c" in found.group():
        raise FleetError(
            "The image is one of InfluxDB Enterprise", remedy="upgrade it by hand", reason="container-unsupported"
        )
    return number(found.group())
