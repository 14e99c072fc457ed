# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands of `lab`."""

from __future__ import annotations

import argparse
import os
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from dbfleet_lab.cache import Cache
from dbfleet_lab.checks import runner
from dbfleet_lab.containers import artifacts, engines, host, package_server
from dbfleet_lab.containers.fleet import Fleets
from dbfleet_lab.containers.images import IMAGES
from dbfleet_lab.containers.node import BARE, NODATA, PRODUCTION, RECORDED, SMALL
from dbfleet_lab.containers.podman import LABEL, Podman
from dbfleet_lab.datasets import production
from dbfleet_lab.packaging import packages
from dbfleet_lab.provisioning.interface import UNTIDINESS, FleetSpec
from dbfleet_lab.provisioning.registry import DATABASES
from dbfleet_lab.recording import launcher
from dbfleet_lab.shell import LabError

CACHE = Cache.of_user()
PODMAN = Podman(CACHE)
FLEETS = Fleets(CACHE, PODMAN)


def main(argv: Sequence[str]) -> int:
    """Run one command. On an error, print a message and exit with 1."""
    os.umask(0o022)
    options = _parser().parse_args(argv)
    try:
        options.command(options)
    except (LabError, OSError) as error:
        print(f"lab: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("lab: interrupted; run the command again", file=sys.stderr)
        return 130
    return 0


def _probe(_options: argparse.Namespace) -> None:
    host.probe()


def _setup(_options: argparse.Namespace) -> None:
    host.setup()


def _build(_options: argparse.Namespace) -> None:
    for artifact in artifacts.build(CACHE, PODMAN):
        print(artifact)


def _packages(options: argparse.Namespace) -> None:
    products = [options.product] if options.product else packages.PRODUCTS
    artifacts.build(CACHE, PODMAN, products, images=())
    print(packages.folder(CACHE, products))


def _serve(_options: argparse.Namespace) -> None:
    artifacts.build(CACHE, PODMAN)
    print(package_server.serve(CACHE, PODMAN))


def _up(options: argparse.Namespace) -> None:
    start = time.monotonic()
    database = DATABASES[options.product]
    mix = options.mix or ((options.image, options.nodes),)
    if options.untidy is not None:
        untidy = options.untidy
    elif any(IMAGES[image].privileged for image, _number in mix):
        untidy = ()
    else:
        untidy = UNTIDINESS
    spec = FleetSpec(
        name=options.name,
        mix=mix,
        version=options.version or database.default,
        prefix=options.prefix or database.prefix,
        clusters=tuple(options.cluster.split(",")) if options.cluster else (),
        data=options.data,
        auth=options.auth,
        https=options.https,
        balancers=options.balancers,
        quick=options.quick,
        restartable=options.restartable,
        net_admin=options.net_admin,
        hardened=options.hardened or "",
        size=options.size,
        indexes=options.index,
        extra_packages=tuple(options.extra.replace(",", " ").split()),
        beside=options.beside,
        untidy=untidy,
    )
    inventory = FLEETS.up(database, spec, options.inventory)
    print(f"up in {time.monotonic() - start:.1f} s, inventory:", file=sys.stderr)
    print(inventory)


def _down(options: argparse.Namespace) -> None:
    FLEETS.down(options.name)


def _list(_options: argparse.Namespace) -> None:
    for node in FLEETS.nodes():
        installed = f"{node.product} {node.version}"
        print(f"{node.fleet:16} {node.name:12} {node.image:10} {installed:17} {node.address or '-':15} {node.state}")


def _exec(options: argparse.Namespace) -> None:
    node = FLEETS.node(options.name, options.node)
    terminal = ["-t"] if sys.stdin.isatty() and sys.stdout.isatty() else []
    # Only some versions of argparse keep the "--" separator.
    words = options.words[1:] if options.words[:1] == ["--"] else options.words
    command = PODMAN.argv("exec", "-i", *terminal, node.container, *(words or ["bash"]))
    os.execvp(command[0], command)


def _compose(options: argparse.Namespace) -> None:
    node = FLEETS.node(options.name, options.node)
    if not node.kind.privileged:
        raise LabError(f"{node.name} has no Docker; start it with --image engines")
    engines.use_compose(PODMAN, node.container, options.version)


def _data(options: argparse.Namespace) -> None:
    node = FLEETS.node(options.name, options.node)
    if node.product not in DATABASES:
        raise LabError(f"{node.name} has {node.product}, which holds no data")
    print(f"{node.name}: {DATABASES[node.product].load(node, CACHE)}")


def _check(_options: argparse.Namespace) -> None:
    artifacts.build(CACHE, PODMAN)
    runner.check(FLEETS)


def _record(options: argparse.Namespace) -> None:
    launcher.record(options.packages)


def _clean(_options: argparse.Namespace) -> None:
    PODMAN.remove([found["Names"][0] for found in PODMAN.containers()])
    mine = f"--filter=label={LABEL}=1"
    if networks := PODMAN.run("network", "ls", "--quiet", mine).stdout.split():
        PODMAN.run("network", "rm", *networks)
    if images := PODMAN.run("images", "--quiet", mine).stdout.split():
        PODMAN.run("rmi", "--force", *images)
    CACHE.remove()


def _mix(text: str) -> tuple[tuple[str, int], ...]:
    pairs = [part.partition("=") for part in text.split(",")]
    for image, _equals, number in pairs:
        if image not in IMAGES or not number.isdigit():
            raise argparse.ArgumentTypeError(
                f"expected IMAGE=N,... with an image of {', '.join(IMAGES)}, found {text!r}"
            )
    return tuple((image, int(number)) for image, _equals, number in pairs)


def _indexes(text: str) -> tuple[str, ...]:
    names = tuple(text.split(","))
    if not set(names) <= {"inmem", "tsi1"}:
        raise argparse.ArgumentTypeError(f"expected inmem, tsi1 or a comma-separated list of them, found {text!r}")
    return names


def _beside(text: str) -> tuple[tuple[str, str], ...]:
    pairs = [part.partition("=") for part in text.split(",")]
    return tuple((product, version) for product, _equals, version in pairs)


def _untidiness(text: str) -> tuple[str, ...]:
    kinds = tuple(text.split(","))
    if not set(kinds) <= set(UNTIDINESS):
        raise argparse.ArgumentTypeError(f"expected some of {','.join(UNTIDINESS)}, found {text!r}")
    return kinds


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="lab", description="Packages, images and fleets of containers to test on.")
    commands = parser.add_subparsers(required=True, metavar="COMMAND")

    def command(name: str, function: object, text: str) -> argparse.ArgumentParser:
        sub = commands.add_parser(name, help=text, description=text)
        sub.set_defaults(command=function)
        return sub

    command("probe", _probe, "fail if this host cannot run containers")
    command("setup", _setup, "install missing host packages (needs apt, and root or sudo)")
    command("build", _build, "build missing packages and images")
    package_set = command("packages", _packages, "print the package directory")
    package_set.add_argument("product", nargs="?", choices=packages.FILE_NAMES, help="include only this product")
    command("serve", _serve, "start the package server and print its base URL")
    command("list", _list, "list all nodes")
    command("check", _check, "check the simulators against recorded and documented behaviour")
    command("clean", _clean, "remove the lab's containers, network, images and cache")
    recorded = command("record", _record, "record the responses of the real servers in these packages")
    recorded.add_argument("packages", type=Path, nargs="+", metavar="PACKAGE.deb")
    up = command("up", _up, "start or replace a fleet and print its inventory's path")
    up.add_argument("name", metavar="NAME")
    up.add_argument("--product", choices=DATABASES, default="influxdb", help="product to install (default: influxdb)")
    up.add_argument("--nodes", type=int, default=1, metavar="N", help="number of nodes (default: 1)")
    up.add_argument("--image", choices=IMAGES, default="debian12", help="node image (default: debian12)")
    up.add_argument(
        "--mix", type=_mix, metavar="IMAGE=N,...", help="nodes of several images, instead of --nodes and --image"
    )
    releases = "; ".join(f"{name}: {', '.join(product.versions)}" for name, product in DATABASES.items())
    up.add_argument("--version", metavar="V", help=f"version to install ({releases}), or {BARE!r} for bare nodes")
    up.add_argument("--balancers", type=int, default=0, metavar="N", help="number of HAProxy nodes (default: 0)")
    up.add_argument("--cluster", metavar="NAME,...", help="cluster of each node; the last name repeats")
    up.add_argument(
        "--data",
        choices=[SMALL, PRODUCTION, RECORDED, NODATA],
        default=SMALL,
        help="fixture data, production-shaped data, or data recorded from a real server (default: small)",
    )
    up.add_argument("--size", choices=production.SIZES, default="tiny", help="size of production data (default: tiny)")
    up.add_argument(
        "--index", type=_indexes, default=(), metavar="TYPE,...", help="inmem or tsi1; several are assigned in rotation"
    )
    up.add_argument("--with", dest="extra", default="", metavar="PACKAGE,...", help="Debian packages for every node")
    up.add_argument("--auth", action="store_true", help="enable authentication (influxdb)")
    up.add_argument(
        "--https", action="store_true", help="serve HTTPS with a certificate from the lab's CA (influxdb, influxdb2)"
    )
    up.add_argument("--quick", action="store_true", help="share bytecode, and load a tenth of the points")
    up.add_argument("--restartable", action="store_true", help="keep the containers when they stop")
    up.add_argument("--net-admin", action="store_true", help="let nodes filter their own traffic")
    up.add_argument(
        "--hardened", choices=["027", "077"], help="use sudo with this umask, and mount /tmp and /var noexec"
    )
    up.add_argument(
        "--beside", type=_beside, default=(), metavar="PRODUCT[=V],...", help="further products on each node of couchdb"
    )
    up.add_argument("--untidy", type=_untidiness, metavar="KIND,...", help=f"only some of {','.join(UNTIDINESS)}")
    up.add_argument("--tidy", dest="untidy", action="store_const", const=(), help="none of these")
    up.add_argument("--prefix", metavar="PREFIX", help="node names are PREFIX1, PREFIX2, ... (influx, db)")
    up.add_argument(
        "--inventory", type=Path, metavar="FILE", help="where to write the inventory (default: in the cache)"
    )
    down = command("down", _down, "remove a fleet")
    down.add_argument("name", metavar="NAME")
    inside = command("exec", _exec, "run a command in a node (default: a shell)")
    inside.add_argument("name", metavar="NAME")
    inside.add_argument("node", metavar="NODE")
    inside.add_argument("words", nargs=argparse.REMAINDER, metavar="-- COMMAND")
    compose = command("compose", _compose, "choose the version of Compose on a node of the image engines")
    compose.add_argument("name", metavar="NAME")
    compose.add_argument("node", metavar="NODE")
    compose.add_argument("version", metavar="VERSION", help="such as 5, 2.40 or 1.29; 2.26 is the default")
    data = command("data", _data, "load the fixture data into a node")
    data.add_argument("name", metavar="NAME")
    data.add_argument("node", metavar="NODE")
    return parser
