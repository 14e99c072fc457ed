# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What the images of each product have in common."""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import re

from .. import _annotations as t  # noqa: F401
from .._errors import FleetError
from .._host.command import Result  # noqa: F401
from .._release import number
from .._runtime.engine import (
    Engine,  # noqa: F401
    variables,
)
from .._runtime.launcher import TEMPORARY
from .._version_rules.influxdb import V2_PREFIX

Product = collections.namedtuple("Product", ["name", "port", "configuration", "version_variable", "version_command"])
"""port: the usual one of its API. configuration: its directories."""
PRODUCTS = {
    "influxd": Product(
        name="influxdb",
        port=8086,
        configuration=["/etc/influxdb", "/etc/influxdb2", "/etc/defaults"],
        version_variable="INFLUXDB_VERSION",
        version_command="influxd version",
    ),
    "beam.smp": Product(
        name="couchdb",
        port=5984,
        configuration=["/opt/couchdb/etc"],
        version_variable="COUCHDB_VERSION",
        version_command="grep -h vsn /opt/couchdb/lib/couch-*/ebin/couch.app",
    ),
}
"""By the server's program."""
_VERSION = re.compile(r"\d+\.\d+\.\d+(?:-c\d[\d.]*|[-~]?rc\d+)?")


def package_name(program, version):
    # type: (str, str) -> str
    """Return the name that this version has as a package."""
    if program == "influxd" and version.startswith(V2_PREFIX):
        return "influxdb2"
    return str(PRODUCTS[program].name)


def run_in_image(engine, image, script, user=""):
    # type: (Engine, dict[str, t.Any], str, str) -> Result
    """Run a shell script in an image, without mounts or network. The user is the image's by default."""
    arguments = TEMPORARY + ["--network=none"]
    if user:
        arguments.append("--user=" + user)
    return engine.attempt(arguments + [image["Id"]], data=script + "\n")


def version_of(engine, image, program, trust_variable=True):
    # type: (Engine, dict[str, t.Any], str, bool) -> str
    """Return the version of an image's server: from its variable if that is trusted, or else by running it.

    Raises FleetError if the image does not run the product, or runs InfluxDB Enterprise.
    """
    product = PRODUCTS[program]
    declared = None
    if trust_variable:
        declared = _VERSION.match(variables(image).get(product.version_variable, ""))
    version = declared.group() if declared else _printed_version(engine, image, product)
    if "-c" in version:
        problem = "The image is one of InfluxDB Enterprise"
        raise FleetError(problem, remedy="upgrade it by hand", reason="container-unsupported")
    return number(version)


def _printed_version(engine, image, product):
    # type: (Engine, dict[str, t.Any], Product) -> str
    """Return the version that a product's command prints in an image. Raises FleetError if it prints none."""
    result = run_in_image(engine, image, product.version_command)
    printed = _VERSION.search(result.out)
    if printed:
        return printed.group()
    name = image["RepoTags"][0] if image.get("RepoTags") else image["Id"]
    problem = "The image {0} does not run {1} on this host: {2}".format(name, product.name, engine.error_of(result))
    raise FleetError(problem, remedy="use an image that is built like the official one", reason="container-unsupported")
