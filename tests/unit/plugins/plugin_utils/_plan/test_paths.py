# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The table of paths: every version pair resolves, and the results are consistent."""

from __future__ import annotations

import itertools

import pytest

from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.path import Path, Span
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.paths import KNOWN, PATHS, PRODUCTS
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._plan.resolve import (
    Nothing,
    Refusal,
    dead_end,
    resolve,
    role_for,
    route,
    untested,
)
from ansible_collections.dbfleet.upgrade.plugins.plugin_utils._versions import parse

# The first and a later version of each series.
_WRITTEN = {
    "influxdb": (
        "0.7.0 0.7.3 0.8.0 0.8.1 0.8.2 0.8.3 0.8.4 0.8.8 0.8.9 0.9.0 0.9.6 0.10.0 0.10.3 0.11.0 0.11.1 0.12.0 0.12.2 0.13.0 "
        "1.0.0 1.0.2 1.1.0 1.1.5 1.2.0 1.2.4 1.3.0 1.3.9 1.4.0 1.4.3 1.5.0 1.5.4 1.6.0 1.6.6 1.7.0 1.7.9 1.7.10 1.7.11 1.8.0 1.8.10 "
        "1.11.7 1.11.8 1.12.2 1.12.4 2.0.8 2.0.9 2.1.1 2.6.1 2.7.12 2.9.1"
    ),
    "influxdb_enterprise": (
        "1.0.2-c1.0.4 1.1.0-c1.1.0 1.1.1-c1.1.1 1.1.5-c1.1.5 1.2.0-c1.2.0 1.2.0-c1.2.1 1.2.1-c1.2.2 1.2.4-c1.2.5 1.2.5 1.3.8-c1.3.8 "
        "1.6.0-c1.6.0 1.9.6-c1.9.6 1.10.0-c1.10.0 1.11.5-c1.11.5 1.12.4-c1.12.4"
    ),
    "influxdb_cluster": "1.8.10-c1.0.0 1.8.10-c1.1.0 1.8.10-c1.1.2 1.8.11-c1.2.0",
    "cloudant": "1.0.0.3 1.0.0.4 1.0.0.5 1.1.0",
    "couchdb": "1.6.1 1.7.2 2.0.0 2.1.2 2.3.1 3.0.0 3.1.2 3.2.2 3.3.3 3.4.3 3.5.1",
    "haproxy": "1.4.27 1.8.19 2.2.9 2.6.12 2.6.13 3.2.0",
}
RELEASES = {product: text.split() for product, text in _WRITTEN.items()}
NO_RELEASES = (
    "",
    "1",
    "1.4",
    "latest",
    "1.4.3; rm -rf /",
    "0.6.5",
    "0.14.0",
    "1.4.0rc1",
    "1.6.7~rc0",
    "1.9.3",
    "1.10.1",
    "1.99.0",
    "2.7.1",
    "3.0.0",
    "4.0.0",
    "1.8.10-c1.8.10",
    "1.99.0-c1.99.0",
)
PAIRS = [
    (product, start, target)
    for product, releases in RELEASES.items()
    for start, target in itertools.product((*releases, *NO_RELEASES), repeat=2)
]
KNOWN_PAIRS = [
    (product, *pair) for product, releases in RELEASES.items() for pair in itertools.product(releases, repeat=2)
]
ROLES = (
    "influxdb",
    "influxdb2",
    "influxdb_legacy",
    "influxdb_enterprise",
    "influxdb_to_enterprise",
    "cloudant_db",
    "cloudant_lb",
    "cloudant_to_new_cluster",
)
NAMES = ["", *ROLES, *(path.id for path in PATHS), "no_such_role"]


def refusal(product: str, start: str, target: str, role: str = "") -> Refusal:
    found = resolve(product, start, target, role)
    assert isinstance(found, Refusal), found
    return found


def older(first: str, second: str) -> bool:
    one, other = parse(first), parse(second)
    assert one is not None
    assert other is not None
    return one.release < other.release


def check_refusal(found: Refusal) -> None:
    for text in (found.reason, found.remedy):
        assert len(text) > 15
        assert text[0].isupper() or text[0].isdigit()
        assert not text.endswith(".")
        assert "None" not in text.replace("None of", "")
        assert "()" not in text
        assert "\n" not in text


@pytest.mark.parametrize("role", NAMES)
@pytest.mark.slow
def test_every_version_pair_resolves(role: str) -> None:
    for product, start, target in PAIRS:
        found = resolve(product, start, target, role)
        if isinstance(found, Refusal):
            check_refusal(found)
        elif isinstance(found, Path):
            assert found.product == product
            assert role in ("", found.role, found.id)
        else:
            assert isinstance(found, Nothing)


def test_the_installed_version_needs_no_path() -> None:
    for product, start, target in KNOWN_PAIRS:
        at_target = not older(start, target) and not older(target, start)
        assert isinstance(resolve(product, start, target), Nothing) is at_target, (product, start, target)


def test_paths_lead_forward() -> None:
    for product, start, target in KNOWN_PAIRS:
        found = resolve(product, start, target)
        if isinstance(found, Path):
            assert older(start, target), (found.id, start, target)


def test_an_intermediate_version_has_the_same_path() -> None:
    for product, releases in RELEASES.items():
        for first, between, last in itertools.combinations(releases, 3):
            found = resolve(product, first, last)
            version = parse(between)
            assert version is not None
            if (
                isinstance(found, Path)
                and older(first, between)
                and older(between, last)
                and version.release in found.from_range
            ):
                assert resolve(product, between, last) == found, (product, first, between, last)


@pytest.mark.parametrize("start", ["1.6.7~rc0", "1.6.7~rc0-1+b13", "1.7.11rc0", "1.1.1+dfsg1-4"])
def test_a_patch_candidate_has_the_path_of_its_series(start: str) -> None:
    assert resolve("influxdb", start, "1.8.10") == resolve("influxdb", "1.6.6", "1.8.10")
    assert resolve("influxdb", "1.7.11rc0", "1.7.11") == resolve("influxdb", "1.7.10", "1.7.11")


def test_versions_of_a_series_share_their_path() -> None:
    assert resolve("influxdb", "1.3.0", "1.4.0") == resolve("influxdb", "1.3.9", "1.4.99")


@pytest.mark.parametrize("path", PATHS, ids=[path.id for path in PATHS])
def test_every_row_is_reachable_and_covers_its_best_target(path: Path) -> None:
    releases = RELEASES[path.product]
    assert any(resolve(path.product, start, path.best, path.id) == path for start in releases)


@pytest.mark.parametrize("path", PATHS, ids=[path.id for path in PATHS])
def test_every_row_is_complete(path: Path) -> None:
    assert path.product in PRODUCTS
    assert path.role in ROLES
    assert path.steps
    assert all(step.reversible for step in path.steps) or path.one_way
    for release in path.skip:
        version = parse(release)
        assert version is not None
        assert any(version.release in span for span in path.to_ranges)


def test_ids_are_unique() -> None:
    assert len({path.id for path in PATHS}) == len(PATHS)


def test_a_path_names_its_role() -> None:
    found = resolve("influxdb", "1.3.9", "1.4.3")
    assert isinstance(found, Path)
    assert found.role == "influxdb"


@pytest.mark.parametrize(
    ("product", "start", "target", "expected"),
    [
        ("influxdb", "0.12.2", "1.4.3", "influxdb"),
        ("influxdb", "0.13.0", "1.0.0", "influxdb"),
        ("influxdb", "1.3.9", "1.4.3", "influxdb"),
        ("influxdb", "1.4.2", "1.4.3-1", "influxdb"),
        ("influxdb", "1.8.10", "1.12.4", "influxdb"),
        ("influxdb", "0.10.3", "1.4.3", "influxdb_metastore"),
        ("influxdb", "0.11.1", "1.8.10", "influxdb_metastore"),
        ("influxdb", "0.7.3", "0.8.3", "influxdb_legacy"),
        ("influxdb", "0.8.3", "0.8.8", "influxdb_legacy_later"),
        ("influxdb", "0.7.0", "0.8.1", "influxdb_legacy"),
        ("influxdb_enterprise", "1.1.1-c1.1.1", "1.2.5", "influxdb_enterprise_1_2"),
        ("influxdb_enterprise", "1.1.1_c1.1.1", "1.2.4-c1.2.5", "influxdb_enterprise_1_2"),
        ("influxdb_enterprise", "1.2.0-c1.2.1", "1.2.5", "influxdb_enterprise_1_2"),
        ("influxdb_enterprise", "1.3.9-c1.3.9", "1.12.4", "influxdb_enterprise"),
        ("influxdb_cluster", "1.8.10-c1.1.2", "1.2.0", "influxdb_cluster"),
        ("influxdb_enterprise", "1.2.4-c1.2.5", "1.3.9", "influxdb_enterprise_1_3"),
        ("cloudant", "1.0.0.5", "1.1.0", "cloudant_db"),
        ("couchdb", "2.3.1", "3.3.3", "couchdb"),
        ("couchdb", "3.3.3", "3.4.3", "couchdb"),
    ],
)
def test_paths(product: str, start: str, target: str, expected: str) -> None:
    found = resolve(product, start, target)
    assert isinstance(found, Path), found
    assert found.id == expected


@pytest.mark.parametrize(
    ("product", "start", "target", "role", "expected"),
    [
        ("cloudant", "1.0.0.5", "1.1.0", "cloudant_lb", "cloudant_lb"),
        ("cloudant", "1.0.0.3", "1.1.0", "cloudant_to_new_cluster", "cloudant_to_new_cluster"),
        ("cloudant", "1.1.0", "3.5.1", "cloudant_to_new_cluster", "cloudant_to_new_cluster"),
        ("cloudant", "1.1.0", "1.1.0", "cloudant_to_new_cluster", "cloudant_to_new_cluster"),
        ("couchdb", "2.3.1", "3.3.3", "cloudant_db", "couchdb"),
        ("couchdb", "1.7.2", "3.5.0", "cloudant_to_new_cluster", "couchdb_to_new_cluster"),
        ("couchdb", "3.5.0", "3.3.3", "cloudant_to_new_cluster", "couchdb_to_new_cluster"),
        ("influxdb", "0.11.1", "1.4.3", "influxdb", "influxdb_metastore"),
        ("influxdb", "1.8.10", "1.9.6-c1.9.6", "influxdb_to_enterprise", "influxdb_to_enterprise"),
        ("influxdb", "1.8.10", "1.8.10-c1.8.10", "influxdb_to_enterprise", "influxdb_to_enterprise"),
        ("influxdb", "1.12.4", "1.8.11-c1.2.0", "influxdb_to_enterprise", "influxdb_to_enterprise"),
    ],
)
def test_paths_selected_by_name(product: str, start: str, target: str, role: str, expected: str) -> None:
    found = resolve(product, start, target, role)
    assert isinstance(found, Path), found
    assert found.id == expected


@pytest.mark.parametrize(
    ("product", "start", "target", "reason", "remedy"),
    [
        ("influxdb", "1.4.3", "1.3.9", "1.3.9 is older than 1.4.3", "rollback"),
        ("influxdb_enterprise", "1.3.8-c1.3.8", "1.2.5", "older", "build a cluster"),
        ("cloudant", "1.1.0", "1.0.0.5", "older", "new cluster"),
        ("couchdb", "3.4.3", "3.3.3", "older", "replicate"),
        ("influxdb", "0.8.3", "0.9.6", "storage, the API and the query language", "0.8.9 exists for that export only"),
        ("influxdb", "0.8.9", "1.4.3", "storage, the API and the query language", "0.8.9"),
        ("influxdb", "0.7.3", "1.4.3", "no later version reads", "Upgrade 0.7 to 0.8.3 first"),
        ("influxdb", "0.7.3", "0.8.8", "0.8.4 and later can no longer read", "Choose 0.8.3"),
        ("influxdb", "0.7.3", "0.8.0", "influxdata/influxdb#868", "Choose 0.8.3"),
        ("influxdb", "0.7.0", "0.7.3", "two versions of 0.7", "0.8.3"),
        ("influxdb", "0.8.1", "0.8.3", "to one before 0.8.4", "0.8.8"),
        ("influxdb", "0.8.3", "0.8.9", "for the export to 0.9 only", "0.8.8"),
        ("influxdb", "0.9.6", "1.4.3", "no upgrade path from 0.9", "0.10.3"),
        ("influxdb", "0.10.3", "0.13.0", "directly to 1.x", "from 1.0 to 1.8"),
        ("influxdb", "0.11.1", "1.12.4", "after 1.8", "1.8.10 first"),
        ("influxdb", "0.12.2", "0.13.0", "before 1.0", "from 1.0"),
        ("influxdb", "1.6.6", "2.7.12", "starts from 1.7", "1.8.10 first"),
        ("influxdb", "0.8.8", "2.7.12", "0.9 changed the storage", "export"),
        ("influxdb", "1.8.10", "2.6.1", "leads to 2.7 or later", "2.7.12"),
        ("influxdb", "2.0.8", "2.7.12", "do not report their version", "2.0.9"),
        ("influxdb", "2.4.0", "2.5.1", "replications", ""),
        ("influxdb", "1.8.10", "2.9.0", "stop compacting", ""),
        ("influxdb", "2.7.12", "1.12.4", "older", ""),
        ("influxdb", "1.8.10", "3.0.0", "another product", "known is 2.9"),
        ("influxdb", "0.12.2", "0.14.0", "does not know", "0.13 and 1.0"),
        ("influxdb", "1.8.10", "1.9.3", "as InfluxDB Enterprise only", "1.8 and 1.11"),
        ("influxdb", "1.10.0", "1.11.8", "as InfluxDB Enterprise only", "1.8 and 1.11"),
        ("influxdb", "0.6.5", "0.8.3", "does not know", "0.7"),
        ("influxdb", "1.3.9", "1.4.0rc1", "release candidate", "Choose the release, 1.4.0"),
        ("influxdb", "1.3.9", "1.7.11rc0", "release candidate", "Choose the release, 1.7.11"),
        ("influxdb", "1.4.0~rc1", "1.8.10", "installed version, 1.4.0rc1, is a release candidate", "export"),
        (
            "influxdb",
            "1.9.0~n201912030800",
            "1.11.8",
            "installed version, 1.9.0n201912030800, is a release candidate",
            "export",
        ),
        ("influxdb", "1.3.9", "1.4", "'1.4', which is not a full version", "1.4.3"),
        ("influxdb", "", "1.4.3", "installed version is ''", "Check what is installed"),
        (
            "influxdb",
            "1.8.10",
            "1.8.10-c1.8.10",
            "influxdb_to_enterprise",
            "Run the playbook influxdb_to_enterprise.yml",
        ),
        (
            "influxdb",
            "1.2.4",
            "1.8.10-c1.8.10",
            "no upgrade path from InfluxDB OSS 1.2.4",
            "a target that a path leads to",
        ),
        ("influxdb_enterprise", "1.1.1-c1.1.1", "1.2.0", "advised against 1.2.0", "1.2.5"),
        ("influxdb_enterprise", "1.1.1-c1.1.1", "1.2.0-c1.2.1", "advised against", "1.2.5"),
        ("influxdb_enterprise", "1.1.1-c1.1.1", "1.2.2", "#8022", "1.2.5"),
        ("influxdb_enterprise", "1.1.1-c1.1.1", "1.2.4", "inside Enterprise 1.2.5", "1.2.5"),
        ("influxdb_enterprise", "1.0.2-c1.0.4", "1.2.5", "no upgrade path from InfluxDB Enterprise 1.0", "1.1.5"),
        ("influxdb_enterprise", "1.1.1-c1.1.1", "1.1.5-c1.1.5", "two versions of 1.1", "1.2.5"),
        ("influxdb_enterprise", "1.1.1-c1.1.1", "1.3.9", "one route from 1.1", "Choose 1.2.5"),
        ("influxdb_enterprise", "1.2.1-c1.2.2", "1.8.10-c1.8.10", "from there to 1.3.9", "Choose 1.2.5"),
        ("influxdb_enterprise", "1.2.4-c1.2.5", "1.8.10-c1.8.10", "one route from 1.2.5", "Choose 1.3.9"),
        ("influxdb_enterprise", "1.2.4-c1.2.5", "2.0.0", "another product", "known is 1.12"),
        ("cloudant", "1.0.0.3", "1.1.0", "1.0.0.5 to 1.1.0 only", "1.0.0.5 first"),
        ("cloudant", "1.1.0", "3.5.1", "cloudant_to_new_cluster", "Run the playbook cloudant_to_new_cluster.yml"),
        ("couchdb", "1.7.2", "3.3.3", "cannot be upgraded in place", "dbfleet.upgrade.couchdb_to_new_cluster"),
        ("couchdb", "3.3.3", "4.0.0", "does not know", "3.5"),
        ("mysql", "5.7.0", "8.0.0", "mysql is not supported", "influxdb, influxdb_enterprise"),
        ("", "1.3.9", "1.4.3", "(none)", "supported products"),
    ],
)
def test_refusals(product: str, start: str, target: str, reason: str, remedy: str) -> None:
    found = refusal(product, start, target)
    assert reason in found.reason
    assert remedy in found.remedy


def test_a_migration_is_never_chosen_by_itself() -> None:
    found = resolve("cloudant", "1.1.0", "3.5.1")
    assert isinstance(found, Refusal)
    assert found.remedy == "Run the playbook cloudant_to_new_cluster.yml if that is what you want"
    chosen = [resolve(*pair) for pair in PAIRS]
    assert not [path for path in chosen if isinstance(path, Path) and path.to_product]


def test_a_pinned_path_refuses_other_products() -> None:
    assert (
        "influxdb_legacy does not upgrade Apache CouchDB"
        in refusal("couchdb", "2.3.1", "3.3.3", "influxdb_legacy").reason
    )


def test_a_pinned_path_takes_nothing_else() -> None:
    assert "no upgrade path" in refusal("influxdb", "1.3.9", "1.4.3", "influxdb_legacy").reason


def test_one_way_paths_have_a_reason() -> None:
    one_way = {path.id for path in PATHS if path.one_way}
    assert one_way == {"cloudant_db", "cloudant_lb"}


@pytest.mark.parametrize(
    ("start", "target", "words"),
    [
        ("1.3.9", "1.4.3", ["tsi1"]),
        ("1.4.2", "1.4.3", []),
        ("1.2.4", "1.3.0", ["8083", "downgrade"]),
        ("0.13.0", "1.0.0", []),
        ("1.8.10", "1.12.4", ["large jump", "compact the series files"]),
    ],
)
def test_notes_cover_the_crossed_versions(start: str, target: str, words: list[str]) -> None:
    path = resolve("influxdb", start, target)
    assert isinstance(path, Path)
    notes = path.notes_for(start, target)
    assert len(notes) == len(words)
    assert all(word in note for word, note in zip(words, notes, strict=True))


@pytest.mark.parametrize(
    ("span", "release", "expected"),
    [
        (Span((0, 12), (1, 8)), (0, 12, 0), True),
        (Span((0, 12), (1, 8)), (1, 8, 10), True),
        (Span((0, 12), (1, 8)), (1, 9, 0), False),
        (Span((0, 12), (1, 8)), (0, 11, 1), False),
        (Span((0, 8, 0), (0, 8, 3)), (0, 8, 3), True),
        (Span((0, 8, 0), (0, 8, 3)), (0, 8, 4), False),
        (Span((1, 0, 0, 5), (1, 0, 0, 5)), (1, 0, 0, 5), True),
        (Span((1, 0, 0, 5), (1, 0, 0, 5)), (1, 0, 0), False),
    ],
)
def test_span(span: Span, release: tuple[int, ...], expected: bool) -> None:
    assert (release in span) is expected


def test_known_series_are_in_order() -> None:
    assert set(KNOWN) == set(PRODUCTS)
    assert all(list(series) == sorted(set(series)) for series in KNOWN.values())


@pytest.mark.parametrize(
    ("product", "start", "target", "path", "count"),
    [
        ("influxdb", "1.8.10", "1.13.9", "influxdb", 0),
        ("influxdb", "1.8.10", "1.14.0", "influxdb", 1),
        ("influxdb", "1.14.0", "1.15.1", "influxdb", 2),
        ("influxdb", "1.14.0", "1.13.0-c1.13.0", "influxdb_to_enterprise", 2),
        ("influxdb_enterprise", "1.12.4-c1.12.4", "1.13.0", "influxdb_enterprise", 1),
        ("influxdb_cluster", "1.8.11-c1.2.0", "1.8.11-c1.3.0", "influxdb_cluster", 1),
        ("couchdb", "3.6.0", "3.6.1", "couchdb", 2),
        ("cloudant", "1.1.0", "3.6.0", "cloudant_to_new_cluster", 1),
        ("haproxy", "3.2.0", "3.4.0", "haproxy", 1),
    ],
)
def test_a_newer_minor_version_has_a_path(product, start, target, path, count):
    assert resolve(product, start, target, path).id == path
    assert len(untested(product, start, target)) == count


def test_a_newer_minor_version_skips_no_hop():
    assert "1.8.10 first" in refusal("influxdb", "0.11.1", "1.13.0").remedy
    assert "older" in refusal("influxdb", "1.14.0", "1.13.0").reason


@pytest.mark.parametrize(
    ("product", "versions", "blocked"),
    [
        ("influxdb", "0.7.3 0.8.3 0.8.8", True),
        ("influxdb", "0.9.6", True),
        ("influxdb", "0.11.1 1.8.10 2.9.1", False),
        ("influxdb", "1.3.9 1.12.4 2.9.1", False),
        ("influxdb", "1.13.0 2.9.1", False),
        ("influxdb", "2.0.9 2.9.1", False),
        ("influxdb_enterprise", "1.1.5-c1.1.5 1.2.5 1.3.9 1.12.4", False),
        ("couchdb", "1.7.2", True),
        ("cloudant", "1.0.0.5 1.1.0", False),
    ],
)
def test_routes(product, versions, blocked):
    start, *hops = versions.split()
    assert [target for _path, target in route(product, start)] == hops
    assert bool(dead_end(product, versions.split()[-1])) is blocked


@pytest.mark.parametrize("versions", ["0.11.1 1.8.10 1.12.4", "1.3.9 1.12.4", "1.13.0"])
def test_the_route_of_the_role_influxdb_stays_in_1_x(versions):
    start, *hops = versions.split()
    assert [target for _path, target in route("influxdb", start, "influxdb")] == hops


@pytest.mark.parametrize(
    ("start", "target", "path"),
    [
        ("1.7.0", "2.7.0", "influxdb_to_2"),
        ("1.13.0", "2.9.1", "influxdb_to_2"),
        ("2.0.9", "2.1.1", "influxdb2"),
        ("2.7.11", "2.7.12", "influxdb2"),
        ("2.9.0", "2.10.0", "influxdb2"),
        ("1.8.10", "1.14.0", "influxdb"),
    ],
)
def test_the_paths_to_influxdb_2(start, target, path):
    assert resolve("influxdb", start, target, role_for("influxdb", target)).id == path


@pytest.mark.parametrize(
    ("role", "target", "expected"),
    [
        ("influxdb", "2.9.1", "influxdb2"),
        ("influxdb", "1.12.4", "influxdb"),
        ("influxdb", "3.0.0", "influxdb"),
        ("influxdb", "", "influxdb"),
        ("influxdb2", "1.8.10", "influxdb2"),
        ("influxdb_enterprise", "2.9.1", "influxdb_enterprise"),
    ],
)
def test_only_the_playbook_influxdb_selects_its_role_by_the_target(role, target, expected):
    assert role_for(role, target) == expected
