

@pytest.mark.parametrize(
    ("path", "findings"),
    [
        (".db/rp/1/1.tsm", []),
        ("db/.rp/1/fields.idxl", []),
        (".db/.rp/1/fields.idx", []),
        (".snapshot/daily/2024/rp/1/1.tsm", ["data-gone"]),
        (".zfs/snapshot/1/db/rp/1/1.tsm", ["data-gone"]),
        ("db/_series/00/0000", ["data-gone"]),
    ],
)
def test_only_shards_count_as_live_data(tmpdir, path, findings):
    node = Node(tmpdir)
    node.write(BACKUP + "/snapshots/9/manifest.json", {"dirs": {"data": node.path("disk")}, "shards": {"db/rp/1": {}}})
    node.write("disk/" + path, {})
    assert finding_ids(node) == findings
