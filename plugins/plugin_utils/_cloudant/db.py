# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is known of a database node of CouchDB or Cloudant Local, put together from what the modules saw of it and its cluster."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from ansible_collections.dbfleet.upgrade.plugins.module_utils._cloudant import config
from ansible_collections.dbfleet.upgrade.plugins.module_utils._http import connection
from ansible_collections.dbfleet.upgrade.plugins.module_utils._packages import package_manager
from ansible_collections.dbfleet.upgrade.plugins.module_utils._release import canonical
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._cloudant.copies import formats
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.changes import package_facts, swap_id, unfinished
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._node.checks import finding, of_restart, some
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.paths import PRODUCTS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import parse, same

Facts = Mapping[str, Any]
Finding = dict[str, str]

SINGLE = "shard-copy-single"
IN_MAINTENANCE = "in-maintenance"
OF_ITS_ABSENCE = ("member-down", "member-unreached", "shard-copies-missing", IN_MAINTENANCE)
"""What the absence of one node lets everybody else see."""

REMEDIES: Mapping[str, str] = {
    SINGLE: "these databases cannot be read while their node is away; give them more copies, or put shard-copy-single into"
    " fleet_accept",
    IN_MAINTENANCE: "bring it back first (dbfleet.upgrade.recover, or the module cloudant_maintenance once it has caught up)",
}
MEND_FIRST = "mend the cluster first, and see that every node answers; two nodes away at once would stop it"

SWAP_ID = swap_id("couchdb")

WEATHER = re.compile(r"^\['(?P<node>[^']+)'\] \[(?P<level>\w+)\] (?P<text>.+)$", re.MULTILINE)
NO_HARM = ("debug", "info", "notice")
WARNINGS = ("warn", "warning")
NOT_RUN = ("Bad rpc call", "Could not run check")
SHOWN = 150
"""So many characters of a line are shown."""

REFUSALS = {
    "match": "balancer-server",
    "check": "balancer-check",
    "name": "maintenance-unsure",
    "no-effect": "maintenance-unsure",
}
"""The findings by the reason with which cloudant_maintenance refuses."""

CHECK = re.compile(r"^\[notice\] \S+ \S+ \S+ \S+ undefined (\S+) \S+ (?:GET|HEAD|OPTIONS) (\S+) \d+ ", re.MULTILINE)
"""Peer and page of a request without the header Host, as CouchDB 3 logs it."""
LATEST = 10
"""So many checks of a balancer count, for it may have been configured anew."""

NEEDS_ADMINISTRATOR, NEEDS_COOKIE = (3, 0), (3, 2)
"""The releases from which on a server halts without an administrator, and with the cookie that used to be the default."""

READS_BOTH = (3, 4)
"""The release from which on CouchDB reads files with checksums of either kind, and knows the hashes of passwords that 3.5 makes."""
FORMER_FORMATS = (("couchdb", "write_xxhash_checksums"), ("chttpd_auth", "upgrade_hash_on_auth"))
"""What makes a release write as those before 3.4 do, where it is false. From 3.5 on both are true unless they are set."""

PORT = 5984
"""Where a server listens whose configuration does not say it."""

LEFT_BESIDE = (*package_manager.LEFT_BESIDE, ".dpkg-tmp", ".dbfleet-new")
OF_THE_RELEASE = ("default.", "nouveau.yaml")
"""default.ini, default.d and others belong to the release; what a user sets is in local.ini and local.d."""


def addresses(
    names: Sequence[str], hostvars: Mapping[str, Any], port: int, erlang: Sequence[str] = ()
) -> list[dict[str, Any]]:
    """Return where each member answers: cloudant_db_host and cloudant_db_port of the host, or else its address for Ansible.

    erlang are the members' Erlang names where those were read, empty where one was not.
    """
    own = dict(zip(names, erlang, strict=False))
    return [_address(name, hostvars[name], port) | _named(own.get(name)) for name in names]


def _address(name: str, facts: Mapping[str, Any], port: int) -> dict[str, Any]:
    host = facts.get("cloudant_db_host") or facts.get("ansible_host") or name
    return {"host": str(host), "port": int(facts.get("cloudant_db_port") or port)}


def _named(name: str | None) -> dict[str, str]:
    return {"name": name} if name else {}


def looked_at(
    look: Facts, answer: Facts, note: Facts, names: Sequence[str], nodes: Sequence[Facts], product: str
) -> dict[str, Any]:
    """Return the node: what node_info saw, what it answered (cloudant_node_info, failed or not), and the note of a change under way.

    names and nodes are the members of its cluster, and where they answer, itself first; product is what it is said to be.

    A change that was begun and not ended counts, whatever runs now: it goes on from the release that it began with.
    """
    asked = dict(answer) if "version" in answer else None
    running = asked["version"] if asked else canonical(look["package"].get("upstream") or "")
    under_way = dict(note) or _unfinished(look)
    return {
        **look,
        "product": product,
        "server": asked,
        "api": {"reason": answer.get("reason"), "message": answer.get("msg") or "nobody answered"},
        "running": running,
        "resume": under_way,
        "name": (asked or {}).get("name") or under_way.get("node") or nodes[0].get("name") or "",
        "hosts": list(names),
        "nodes": list(nodes),
        "version": under_way["from"] if under_way else running,
    }


def _unfinished(look: Facts) -> dict[str, Any]:
    """Return {id, from, to} of a swap that began here and did not end, or failed both ways; {} where there is none."""
    swap = unfinished(look, SWAP_ID)
    return {"id": swap["id"], "from": swap["source"], "to": swap["target"]} if swap else {}


def summary(node: Facts, package: Facts, cluster: str, rank: int) -> dict[str, Any]:
    """Return the node as the engine's planner reads it. One whose change was interrupted comes before all others of its cluster."""
    needed = 2 * (int(package.get("size") or 0) + int(package.get("installed_size") or 0))
    return {
        "product": node["product"],
        "version": node["version"],
        "arch": node["package"].get("arch") or "",
        "package_manager": node["package"].get("manager") or "",
        "package": package_facts(package),
        "cluster": cluster,
        "rank": -1 if node["resume"] else rank,
        "state_dir_free": node["disk"]["state_dir"]["free"],
        "disk_needed": needed,
    }


def kept(node: Facts) -> dict[str, Any]:
    """Return what the engine's recovery has to know: the change that began and did not end, and the last one that did."""
    resume = node["resume"]
    unfinished = _unfinished_change(resume) if resume else None
    ids = [name.split("-") for name in node["state"]["backups"] if SWAP_ID.match(name)]
    last = next((parts for parts in reversed(ids) if same(parts[2], node["running"])), None)
    return {
        "unfinished": unfinished,
        "last": {"id": "-".join(last), "source": last[1], "target": last[2]} if last else None,
        "locked": node["state"]["lock"] is not None,
    }


def _unfinished_change(resume: Facts) -> dict[str, Any]:
    change = {"id": resume["id"], "source": resume["from"], "target": resume["to"]}
    return {**change, "one_way": bool(resume.get("one_way"))}


def preflight(
    node: Facts, target: str, cluster: Facts, excused: Sequence[str], balancers: Sequence[Facts]
) -> list[Finding]:
    """Return every finding about a node that concerns both products, and every direction.

    cluster is the result of cloudant_cluster_info, failed or not; excused are the Erlang names of nodes whose interrupted change this run
    ends; balancers are results of haproxy_info.
    """
    found = _of_service(node) + _of_product(node)
    if node["resume"] and not same(node["resume"]["to"], target):
        found.append(_other_target(node["resume"]))
    if not node["resume"] and not node["server"]:
        found.append(_silent(node))
    found += of_cluster(cluster, excused)
    if len(node["nodes"]) == 1:
        found.append(_alone())
    elif not balancers:
        found.append(_no_balancer())
    return found + [_blind(one) for one in balancers if "backends" not in one]


def _of_service(node: Facts) -> list[Finding]:
    service = node["service"]
    if not service["exists"] and not node["resume"]:
        return [
            finding(
                "service-unknown",
                "error",
                f"There is no service {service['name']}",
                "set cloudant_db_service to its name, or install CouchDB from its package",
            )
        ]
    if not service["active"] and not node["resume"]:
        return [
            finding(
                "service-not-running",
                "error",
                f"The service {service['name']} is not running",
                "start it and see that it answers",
            )
        ]
    return [] if node["resume"] else of_restart(service)


def _of_product(node: Facts) -> list[Finding]:
    answers = (node["server"] or {}).get("product") or node["product"]
    if answers == node["product"]:
        return []
    return [
        finding(
            "product-differs",
            "error",
            f"The node says that it is {PRODUCTS[answers]}, and cloudant_db_flavour is {node['product']}",
            f"set cloudant_db_flavour to {answers}, or correct cloudant_db_host",
        )
    ]


def _other_target(resume: Facts) -> Finding:
    return finding(
        "swap-unfinished",
        "error",
        f"An upgrade of this node from {resume['from']} to {resume['to']} began and did not end",
        f"finish it (fleet_target_version={resume['to']}), or bring the node back with the playbook dbfleet.upgrade.recover",
    )


def _silent(node: Facts) -> Finding:
    reason = node["api"]["reason"] or "unreachable"
    ids = {"credentials": "api-credentials", "tls": "api-tls"}
    return finding(
        ids.get(reason, "api-unreachable"),
        "error",
        str(node["api"]["message"]).partition(". What to do: ")[0],
        "see that cloudant_db_host and cloudant_db_port lead to the node itself, and that cloudant_db_admin_user and"
        " cloudant_db_admin_password are those of a server administrator",
    )


def of_cluster(cluster: Facts, excused: Sequence[str] = ()) -> list[Finding]:
    """Return the findings about a cluster of which the excused nodes may be away."""
    if "problems" not in cluster:
        message = str(cluster.get("msg") or "no node of the cluster could be asked").partition(". What to do: ")[0]
        return [finding("cluster-unchecked", "error", message, MEND_FIRST)]
    return [
        finding(
            one["id"],
            "blocker" if one["id"] == SINGLE else "error",
            str(one["message"]).partition(". What to do: ")[0],
            REMEDIES.get(one["id"], MEND_FIRST),
        )
        for one in cluster["problems"]
        if not (excused and one["id"] in OF_ITS_ABSENCE and set(one["nodes"]) <= {*excused, *_hosts(cluster, excused)})
    ]


def _hosts(cluster: Facts, names: Sequence[str]) -> set[str]:
    """Return the addresses of nodes, by which a problem names one that does not answer; one that is silent is known by being left over."""
    told = {str(node.get("name")): str(node["host"]) for node in cluster["nodes"]}
    silent = [str(node["host"]) for node in cluster["nodes"] if not node["reached"]]
    known = {told[name] for name in names if name in told}
    return known | set(silent if len(silent) + len(known) <= len(names) else ())


def own_name(node: Facts) -> list[str]:
    """Return the name of a node as the only one that may be away, where its change was interrupted."""
    return [node["name"]] if node["resume"] else []


def excused(node: Facts, hostvars: Mapping[str, Any]) -> list[str]:
    """Return the Erlang names of those members of a node's cluster whose change was interrupted, and is ended by this run."""
    known = [hostvars[host].get("cloudant_db_node") or {} for host in node["hosts"]]
    return [one["name"] for one in known if one.get("resume")]


def stranded(cluster: Facts, answer: Facts) -> str:
    """Return the Erlang name of a node that may be in maintenance and nobody can log in to; empty where it is not, or not known.

    answer is that of the node itself. Where it does not answer, it is the one member that is not among those who do, if there is only one.
    """
    if answer.get("name"):
        return str(answer["name"]) if answer["up"]["status"] != "ok" else ""
    left = sorted(
        set(cluster.get("names") or ()) - {one.get("name") for one in cluster.get("nodes") or () if one["reached"]}
    )
    return left[0] if len(left) == 1 else ""


def not_as_wanted(answer: Facts, version: str) -> str:
    """Return what is wrong with a node that was started in maintenance, an empty text where nothing is."""
    if "version" not in answer:
        return f"The node does not answer: {answer.get('msg') or 'no reason was given'}"
    if not same(str(answer["version"]), version):
        return (
            f"The node runs {answer['version']} after the change. Expected: {version}. What to do: see what the package holds, and whether"
            " the service starts its program"
        )
    if answer["up"]["status"] != "maintenance_mode":
        return (
            f"/_up of the node says {answer['up']['status']}. Expected: maintenance_mode, until it has caught up. What to do: see whether"
            " its configuration was replaced; take it out of the balancers, for it may serve stale data"
        )
    return ""


def not_serving(answer: Facts, version: str) -> str:
    """Return why a node does not serve a release to everybody, an empty text where it does."""
    if "version" not in answer:
        return f"The node does not answer: {answer.get('msg') or 'no reason was given'}"
    if not same(str(answer["version"]), version) or answer["up"]["status"] != "ok":
        return f"The node runs {answer['version']}, and /_up says {answer['up']['status']}. Expected: {version}, and ok"
    return ""


def of_weather(result: Facts) -> list[Finding]:
    """Return the findings in what weatherreport printed: the lines that say warning, and those that say worse.

    That one of its checks could not be run is no more than a warning.
    """
    lines = [match.groupdict() for match in WEATHER.finditer(result.get("stdout") or "")]
    told = [line for line in lines if line["level"] not in NO_HARM]
    bad = [line for line in told if line["level"] not in WARNINGS and not line["text"].startswith(NOT_RUN)]
    return [
        finding(
            "weatherreport",
            severity,
            f"weatherreport says: {some(_said(line) for line in found)}",
            "see to it, or put weatherreport into fleet_accept if it is known and no harm",
        )
        for severity, found in (("blocker", bad), ("warning", [line for line in told if line not in bad]))
        if found
    ]


def _said(line: Facts) -> str:
    text = line["text"].rstrip(".")
    short = text if len(text) <= SHOWN else text[:SHOWN] + "..."
    return f"[{line['level']}] of {line['node']}: {short}"


def _alone() -> Finding:
    return finding(
        "node-alone",
        "warning",
        "No other node serves its clients while it is changed: the time out of service is that of a restart and a few questions",
        "choose an hour at which the applications bear that",
    )


def _no_balancer() -> Finding:
    return finding(
        "balancer-none",
        "warning",
        "No load balancer is named, so that nothing proves that clients are kept from the node while it is away",
        "set cloudant_db_balancers, if there are any",
    )


def _blind(result: Facts) -> Finding:
    said = str(result.get("msg") or "A balancer cannot be asked")
    return finding(
        "balancer-unreachable",
        "error",
        said.partition(". What to do: ")[0],
        "see that stats_url, stats_user, stats_password and backend in cloudant_db_balancers are those of the balancer",
    )


def of_leaving(result: Facts) -> list[Finding]:
    """Return what would keep a node from leaving the service, or from coming back: cloudant_maintenance in check mode tells it.

    Members and pages that cannot be asked have findings of their own.
    """
    if result.get("reason") in REFUSALS:
        message, _do, remedy = str(result["msg"]).rstrip(".").partition(". What to do: ")
        return [finding(REFUSALS[result["reason"]], "error", message, remedy)]
    return [
        finding(
            "balancer-server-down",
            "error",
            f"{one['stats_url']} shows {one['server']} as {one['status']}, though it serves",
            "see why its check fails, or enable it there: it has to be UP before the upgrade, as it has to be afterwards",
        )
        for one in (result.get("seen") or {}).get("balancers", ())
        if one["status"] and not one["status"].startswith("UP")
    ]


def of_checks(log: Facts) -> list[Finding]:
    """Return the findings about balancers that ask the node for another page than /_up; log is the result of a command that shows the log.

    Whoever does not say for which host he asks is no client of HTTP, but a check of HAProxy.
    """
    asked: dict[str, list[str]] = {}
    for peer, page in CHECK.findall(str(log.get("stdout") or "")):
        asked.setdefault(peer, []).append(page)
    return [
        finding(
            "balancer-check",
            "blocker",
            f"{peer} checks {some(sorted(pages))} of the node and not /_up, so that it goes on to send requests to one in maintenance",
            "set 'option httpchk GET /_up' and 'http-check disable-on-404' in the backend of HAProxy; or put balancer-check into"
            " fleet_accept if that is no balancer",
        )
        for peer, pages in ((peer, set(pages[-LATEST:])) for peer, pages in sorted(asked.items()))
        if "/_up" not in pages
    ]


def of_configuration(node: Facts, files: Sequence[Facts], holds: Facts, etc: str) -> list[Finding]:
    """Return the findings about a configuration that does not do what it has to.

    files are its ini files as cloudant_config_info reads them, holds is the result of cloudant_copies_info.
    """
    found = []
    uuid = setting(files, "couchdb", "uuid")  # default.ini has an empty one
    if uuid and uuid != node["server"]["uuid"]:
        found.append(
            finding(
                "configuration-elsewhere",
                "error",
                f"The server does not read the configuration below {etc}: another uuid is set there than the one with which it answers",
                "set cloudant_db_etc_dir to the folder of its ini files, or restart it if they were changed since its start",
            )
        )
    if not files or not files[-1]["writable"]:
        last = files[-1]["path"] if files else f"{etc}/local.ini"
        found.append(
            finding(
                "configuration-locked",
                "error",
                f"{last} cannot be written, and has to keep the flag with which the node starts in maintenance",
                "see whether its file system is mounted for reading only, or the file is immutable (lsattr)",
            )
        )
    if "copies" not in holds:
        found.append(
            finding(
                "copies-unread",
                "error",
                str(holds.get("msg") or "The node does not tell of its copies of shards").partition(". What to do: ")[
                    0
                ],
                "see that the node answers to itself where its configuration says",
            )
        )
    return found


def of_start(configured: Facts, target: str) -> list[Finding]:
    """Return the findings about a configuration with which the target does not start, though the old release does.

    configured is the result of cloudant_config_info.
    """
    version = parse(target)
    release = version.release if version else ()
    found = []
    if release >= NEEDS_ADMINISTRATOR and not any(
        section == "admins" for section, _key in _settings(configured["files"])
    ):
        found.append(
            finding(
                "administrator-none",
                "error",
                f"No administrator is configured, and CouchDB {target} does not start without one",
                "add one: PUT /_node/_local/_config/admins/NAME with the password as a JSON string, on each node",
            )
        )
    if release >= NEEDS_COOKIE and config.argument(configured["vm_args"], "-setcookie") == "monster":
        found.append(
            finding(
                "cookie-monster",
                "error",
                f"The Erlang cookie is monster, as everybody knows, and CouchDB {target} does not start with it",
                "set another one with -setcookie in vm.args, the same on all nodes of the cluster, and restart them together",
            )
        )
    return found


def former_formats(former: str, target: str) -> str:
    """Return the settings with which the target writes nothing that the former release cannot read, or "" where it can read all.

    Without them, a former release shows its databases as they were before the upgrade, or empty, and says nothing.
    """
    known, wanted = parse(former), parse(target)
    if known is None or wanted is None or not known.release < READS_BOTH <= wanted.release:
        return ""
    return "".join(f"[{section}]\n{key} = false\n" for section, key in FORMER_FORMATS)


def of_new_formats(former: str, target: str) -> list[Finding]:
    """Return the finding about an upgrade after which the new release goes on to write as the former one."""
    if not former_formats(former, target):
        return []
    return [
        finding(
            "format-former",
            "info",
            f"CouchDB {target} will write checksums and hashes of passwords as {former} does, which cannot read the new ones",
            "nothing; when no way back is needed any more, remove the marked lines from the last ini file, and restart",
        )
    ]


def of_written_formats(files: Sequence[Facts], former: str, running: str) -> list[Finding]:
    """Return the finding where the running release may have written what the former one cannot read; files are its ini files."""
    on = [f"{key} = false" for section, key in FORMER_FORMATS if setting(files, section, key) != "false"]
    if not on or not former_formats(former, running):
        return []
    return [
        finding(
            "data-format",
            "error",
            f"Without {' and '.join(on)}, CouchDB {running} may have written what {former} cannot read",
            "bring the data into a new cluster of the older release by replication",
        )
    ]


def tells_all(cluster: Facts) -> bool:
    """Say whether every node tells of its copies to other hosts; those before 3 do so on the node only."""
    return all(int(one["api_version"].partition(".")[0]) >= 3 for one in cluster["nodes"] if one["reached"])


def proved(counts: Facts) -> str:
    """Return what was compared when a node came back."""
    sole = f"{counts['sole_copies']} copies that no other node has hold what they held"
    pairs = f"{counts['pairs']} pairs of copies in sync"
    return (
        " and ".join([pairs] * bool(counts["pairs"]) + [sole] * bool(counts["sole_copies"]))
        or "no databases to compare"
    )


def record(cluster: Facts) -> dict[str, Any]:
    """Return what has to be the same after an upgrade: the members, and who may read and administer each database."""
    return {
        "names": list(cluster["names"]),
        "security": {one["name"]: one["security"] for one in cluster.get("databases") or ()},
        "formats": {one["name"]: one["disk_format"] for one in cluster.get("databases") or ()},
    }


def of_format(noted: Facts, there: Facts) -> list[Finding]:
    """Return the finding where a newer release has written files in a format that the former one need not know.

    noted is what was recorded before the upgrade, there what is there now: a result of cloudant_cluster_info, or of cloudant_copies_info
    for a node alone, which in maintenance tells of no databases. A database that is new since must not be in a format beyond all of those.
    """
    before = noted.get("formats") or {}
    known = [value for value in before.values() if value]
    if "databases" not in there and "copies" not in there:
        return of_cluster(there)
    if not known:
        return [
            finding(
                "data-format",
                "error",
                "It was not noted in which format the databases were before the upgrade",
                "bring the data into a new cluster of the older release by replication",
            )
        ]
    now = formats(there) if "copies" in there else record(there)["formats"]
    newer = sorted(name for name, value in now.items() if (value or 0) > (before.get(name) or max(known)))
    if not newer:
        return []
    former = before.get(newer[0]) or max(known)
    return [
        finding(
            "data-format",
            "error",
            f"{some(newer)} has files of format {now[newer[0]]}, which the release before did not write ({former})",
            "bring the data into a new cluster of the older release by replication",
        )
    ]


def changed_security(before: Facts, after: Facts) -> list[str]:
    """Return the databases whose _security is another than it was; those that are new or gone since are nobody's loss."""
    now = record(after)["security"]
    return sorted(name for name, was in before["security"].items() if name in now and now[name] != was)


def own_files(paths: Sequence[str], etc: str) -> list[str]:
    """Return the files of a configuration folder that are not the release's own, nor what dpkg or rpm left beside them."""
    told = [(path, path[len(etc.rstrip("/")) + 1 :]) for path in paths]
    return sorted(path for path, name in told if not name.startswith(OF_THE_RELEASE) and not name.endswith(LEFT_BESIDE))


def of_defaults(result: Facts, etc: str) -> list[Finding]:
    """Return the finding about changed files of the release's own configuration, which its successor replaces."""
    own = tuple(f"{etc.rstrip('/')}/{name}" for name in OF_THE_RELEASE)
    changed = [line.split()[-1] for line in str(result.get("stdout") or "").splitlines() if line[2:3] == "5"]
    lost = [path for path in changed if path.startswith(own)]
    if not lost:
        return []
    return [
        finding(
            "default-changed",
            "warning",
            f"{some(lost)} is not as it was packaged, and the new release brings its own",
            "set what is yours in local.ini or local.d, which are carried over; a copy of the old file is kept",
        )
    ]


def setting(files: Sequence[Facts], section: str, key: str) -> str | None:
    """Return a setting in force; files are the ini files in the order in which CouchDB reads them, of which the last one counts."""
    return _settings(files).get((section, key))


def _settings(files: Sequence[Facts]) -> dict[tuple[str, str], str]:
    return config.chain(one["content"] for one in files)


def placed(paths: Sequence[str], etc: str, copies: str) -> list[dict[str, str]]:
    """Return the files that node_swap puts back after the installation, from the copies of the whole folder."""
    folder = etc.rstrip("/")
    return [{"src": f"{copies}{path[len(folder) :]}", "dest": path} for path in own_files(paths, etc)]


def listens_at(files: Sequence[Facts]) -> dict[str, Any]:
    """Return where a server answers on its own node; files are its ini files."""
    bound = setting(files, "chttpd", "bind_address")
    host = "127.0.0.1" if bound in (None, "", "0.0.0.0", "::", "any") else bound
    return {"host": host, "port": int(setting(files, "chttpd", "port") or PORT), "ssl": False}


def ready(here: Facts, version: str, timeout: int) -> dict[str, Any]:
    """Return how node_swap asks this node's server, on the node itself, which release it is.

    One that asks for a user (require_valid_user) tells it in a header only.
    """
    url = f"http://{connection.address(here['host'])}:{here['port']}/"
    return {"url": url, "field": "version", "header": "Server", "version": version, "timeout": timeout}
