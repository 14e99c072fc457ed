# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and writes bolt files (etcd-io/bbolt), which hold the shards of InfluxDB 0.9 and the metadata of 2.x.

A file is a sequence of pages. The first two are meta pages, and the newer one names the root page of the top bucket.
A bucket is a tree: a branch page has the first key and the number of each page below it, and a leaf page has keys and
values. A value may be a further bucket.

Only the meta pages have checksums. Reading raises ValueError for a broken tree, but cannot notice a changed value.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import io
import os
import struct

from ... import _annotations as t  # noqa: F401

MAGIC = 0xED0CDAED
VERSION = 2

PAGE = struct.Struct("<QHHI")
"""The start of each page: id, flags, number of elements, number of further pages that it overflows into."""
META = struct.Struct("<IIIIQQQQQ")
"""Magic, version, page size, flags, root page, sequence, page of the free list, number of pages, transaction."""
CHECKSUM = struct.Struct("<Q")
"""Follows META."""
LEAF = struct.Struct("<IIII")
"""An element of a leaf: flags, distance from the element to its key, length of the key, length of the value."""
BRANCH = struct.Struct("<IIQ")
"""An element of a branch: distance from the element to its key, length of the key, page. It has the size of a LEAF."""
BUCKET = struct.Struct("<QQ")
"""The value of a bucket: its root page, or 0 if that page follows in the value; and its sequence."""

IS_BRANCH, IS_LEAF, IS_META, IS_FREE_LIST = 1, 2, 4, 16  # the flags of a page
IS_BUCKET = 1  # the flag of a LEAF

PAGE_SIZES = [512 << shift for shift in range(8)]
MAX_OVERFLOW = 256 << 20
MAX_DEPTH = 20
ATTEMPTS = 200

# Of the files that are written here.
PAGE_SIZE = 4096
FREE_LIST_PAGE = 2
FIRST_DATA_PAGE = 3

Meta = collections.namedtuple("Meta", ["page_size", "root_page", "transaction"])


class Bucket(dict):  # type: ignore[type-arg]
    """Values are bytes, or further buckets. omitted: the names of the buckets in it that were not read."""

    sequence = 0
    omitted = ()  # type: tuple[bytes, ...]


def newest_meta(stream):
    # type: (t.BinaryIO) -> Meta
    """Return the newest intact meta page, which is the one that the server uses."""
    first = _meta_at(stream, 0)
    second = _second_meta(stream, [first.page_size] if first else PAGE_SIZES)
    intact = [meta for meta in (first, second) if meta]
    if not intact:
        raise ValueError("it has no intact meta page")
    return max(intact, key=lambda meta: meta.transaction)


def _second_meta(stream, page_sizes):
    # type: (t.BinaryIO, list[int]) -> t.Optional[Meta]
    """Return the second meta page if it is intact. Its offset is the page size, which is one of those given."""
    for page_size in page_sizes:
        meta = _meta_at(stream, page_size)
        if meta and meta.page_size == page_size:
            return meta
    return None


def _meta_at(stream, offset):
    # type: (t.BinaryIO, int) -> t.Optional[Meta]
    """Return the meta page at an offset, or None if no intact one is there."""
    stream.seek(offset + PAGE.size)
    stored = stream.read(META.size + CHECKSUM.size)
    if len(stored) < META.size + CHECKSUM.size:
        return None
    checksum = CHECKSUM.unpack_from(stored, META.size)[0]
    # The versions of bolt in InfluxDB take a checksum of 0 for none.
    if checksum != 0 and checksum != _fnv1a(stored[: META.size]):
        return None
    magic, version, page_size, _flags, root_page, _sequence, _free_list, _pages, transaction = META.unpack_from(stored)
    if magic != MAGIC or version != VERSION or page_size not in PAGE_SIZES:
        return None
    return Meta(page_size, root_page, transaction)


def _fnv1a(content):
    # type: (bytes) -> int
    value = 0xCBF29CE484222325
    for byte in bytearray(content):
        value = (value ^ byte) * 0x100000001B3 % (1 << 64)
    return value


def read_page(stream, page_size, number):
    # type: (t.BinaryIO, int, int) -> bytes
    """Read a page and its overflow pages."""
    stream.seek(0, os.SEEK_END)
    if number * page_size >= stream.tell():
        raise ValueError("a page is beyond the end of the file")
    stream.seek(number * page_size)
    page = stream.read(page_size)
    _id, _flags, _count, overflow_pages = PAGE.unpack_from(page)
    overflow_bytes = overflow_pages * page_size
    if overflow_bytes > MAX_OVERFLOW:
        raise ValueError("a page is too long")
    return page + stream.read(overflow_bytes)


def value_of(stream, page_size, page, key):
    # type: (t.BinaryIO, int, bytes, bytes) -> t.Optional[bytes]
    """Return the value of a key in the tree below a page, or None."""
    for _level in range(MAX_DEPTH):
        _id, flags, count, _overflow = PAGE.unpack_from(page)
        if flags & IS_LEAF:
            values = (value for leaf_key, value, _flags in _leaf_items(page, count) if leaf_key == key)
            return next(values, None)
        if not flags & IS_BRANCH:
            return None
        children_up_to_key = [number for first_key, number in _branch_items(page, count) if first_key <= key]
        if not children_up_to_key:
            return None
        page = read_page(stream, page_size, children_up_to_key[-1])
    raise ValueError("the pages form a cycle")


def _leaf_items(page, count):
    # type: (bytes, int) -> t.Iterator[tuple[bytes, bytes, int]]
    """Yield the key, the value and the flags of each element."""
    for index in range(count):
        element_start = PAGE.size + index * LEAF.size
        flags, distance, key_length, value_length = LEAF.unpack_from(page, element_start)
        key_start = element_start + distance
        key_end = key_start + key_length
        value_end = key_end + value_length
        if value_end > len(page):
            raise ValueError("a value is beyond the end of its page")
        yield page[key_start:key_end], page[key_end:value_end], flags


def _branch_items(page, count):
    # type: (bytes, int) -> list[tuple[bytes, int]]
    """Return the first key and the number of each page below a branch."""
    items = []
    for index in range(count):
        element_start = PAGE.size + index * BRANCH.size
        distance, key_length, number = BRANCH.unpack_from(page, element_start)
        key_start = element_start + distance
        items.append((page[key_start : key_start + key_length], number))
    return items


def read(stream, names=None):
    # type: (t.BinaryIO, t.Optional[t.Collection[bytes]]) -> tuple[Bucket, int]
    """Return the top bucket and the transaction. Raises ValueError if the file is damaged.

    names: which buckets in the top one to read, by default all. The stream must be unbuffered if a server is running.
    """
    meta = newest_meta(stream)
    try:
        parsed = _parse(stream, names)
        if newest_meta(stream) == meta:
            return parsed
        del parsed  # frees its memory
    except ValueError:
        if newest_meta(stream) == meta:
            raise
    # A running server has committed meanwhile. Copying the file takes much less time than parsing it.
    return _parse(io.BytesIO(consistent_copy(stream)), names)


def consistent_copy(stream):
    # type: (t.BinaryIO) -> bytes
    """Return the content of an unbuffered stream between two commits.

    A running server reuses the pages of earlier transactions, so a copy that overlaps a commit may be a mixture.
    """
    for _attempt in range(ATTEMPTS):
        meta = newest_meta(stream)
        stream.seek(0)
        content = stream.read()
        if newest_meta(stream) == meta:
            return content
        del content  # frees its memory
    raise ValueError("it changes too often")


def _parse(stream, names):
    # type: (t.BinaryIO, t.Optional[t.Collection[bytes]]) -> tuple[Bucket, int]
    meta = newest_meta(stream)
    root = Bucket()
    try:
        root_page = read_page(stream, meta.page_size, meta.root_page)
        _Reader(stream, meta.page_size).fill(root, root_page, depth=0, names=names)
    except struct.error as error:
        raise ValueError(error)
    return root, meta.transaction


def holds(stream, root):
    # type: (t.BinaryIO, Bucket) -> bool
    """Return whether a file has exactly these keys and values, without a second copy of them in memory."""
    meta = newest_meta(stream)
    root_page = read_page(stream, meta.page_size, meta.root_page)
    return _Reader(stream, meta.page_size).holds(root, root_page)


class _Reader(object):
    """One pass over the trees of a file. A page that it reaches twice is damage, so no cycle can trap it."""

    def __init__(self, stream, page_size):
        # type: (t.BinaryIO, int) -> None
        self._stream = stream
        self._page_size = page_size
        self._pages_read = set()  # type: set[int]

    def fill(self, bucket, page, depth, names=None):
        # type: (Bucket, bytes, int, t.Optional[t.Collection[bytes]]) -> None
        """Add the items below a page to a bucket. If there are names, other buckets among the items are omitted."""
        if depth > MAX_DEPTH:
            raise ValueError("a page is not part of a tree")
        for key, value, is_bucket in self._items(page):
            if not is_bucket:
                bucket[key] = value
            elif names is None or key in names:
                inner = Bucket()
                _root_page, inner.sequence = BUCKET.unpack_from(value)
                bucket[key] = inner
                self.fill(inner, self._root_page_of(value), depth + 1)
            else:
                bucket.omitted += (key,)

    def holds(self, bucket, page):
        # type: (t.Any, bytes) -> bool
        """Return whether the items below a page are those of a bucket, in the order of their keys."""
        remaining_keys = sorted(bucket, reverse=True)
        for key, value, is_bucket in self._items(page):
            if not remaining_keys or key != remaining_keys.pop():
                return False
            expected = bucket[key]
            if is_bucket:
                is_equal = isinstance(expected, Bucket) and self.holds(expected, self._root_page_of(value))
            else:
                is_equal = expected == value
            if not is_equal:
                return False
        return not remaining_keys

    def _items(self, page):
        # type: (bytes) -> t.Iterator[tuple[bytes, bytes, int]]
        """Yield the key, the value and whether that is a bucket, for each item below a page."""
        pending = []  # type: list[int]  # page numbers, the next one last
        while True:
            _id, flags, count, _overflow = PAGE.unpack_from(page)
            if flags == IS_BRANCH:
                pending += [child for _key, child in reversed(_branch_items(page, count))]
            elif flags == IS_LEAF:
                for key, value, item_flags in _leaf_items(page, count):
                    yield key, value, item_flags & IS_BUCKET
            else:
                raise ValueError("a page is not part of a tree")
            if not pending:
                return
            page = self._read_once(pending.pop())

    def _root_page_of(self, bucket_value):
        # type: (bytes) -> bytes
        number, _sequence = BUCKET.unpack_from(bucket_value)
        if number:
            return self._read_once(number)
        return bucket_value[BUCKET.size :]

    def _read_once(self, number):
        # type: (int) -> bytes
        if number in self._pages_read:
            raise ValueError("a page is used twice")
        self._pages_read.add(number)
        return read_page(self._stream, self._page_size, number)


def encode(root, transaction):
    # type: (Bucket, int) -> bytes
    """Return the file that write() makes."""
    stream = io.BytesIO()
    write(stream, root, transaction)
    return stream.getvalue()


def write(stream, root, transaction):
    # type: (t.BinaryIO, Bucket, int) -> None
    """Fill an empty file with these buckets. Its transaction must be at least 1."""
    writer = _Writer(stream)
    root_page = writer.write_bucket(root)

    # Both meta pages describe the same trees. Even transactions belong on the first, and odd ones on the second.
    meta_pages = {}
    for number in (transaction - 1, transaction):
        page_id = number % 2
        meta = META.pack(
            MAGIC, VERSION, PAGE_SIZE, 0, root_page, root.sequence, FREE_LIST_PAGE, writer.next_page, number
        )
        meta_pages[page_id] = PAGE.pack(page_id, IS_META, 0, 0) + meta + CHECKSUM.pack(_fnv1a(meta))
    empty_free_list = PAGE.pack(FREE_LIST_PAGE, IS_FREE_LIST, 0, 0)

    first_pages = [meta_pages[0], meta_pages[1], empty_free_list]
    stream.seek(0)
    stream.write(b"".join(page.ljust(PAGE_SIZE, b"\0") for page in first_pages))
    stream.flush()


class _Writer(object):
    """Appends trees to a file. An element is (key, value, flags) in a leaf, and (key, b"", page) in a branch."""

    def __init__(self, stream):
        # type: (t.BinaryIO) -> None
        self._stream = stream
        self.next_page = FIRST_DATA_PAGE
        stream.seek(self.next_page * PAGE_SIZE)

    def write_bucket(self, bucket):
        # type: (Bucket) -> int
        """Write a bucket with those in it, and return its root page."""
        elements = []
        for key, value in sorted(bucket.items()):
            if isinstance(value, Bucket):
                inner_root_page = self.write_bucket(value)
                elements.append((key, BUCKET.pack(inner_root_page, value.sequence), IS_BUCKET))
            else:
                elements.append((key, value, 0))

        elements = self._write_level(IS_LEAF, elements)
        while len(elements) > 1:
            elements = self._write_level(IS_BRANCH, elements)
        _key, _value, root_page = elements[0]
        return root_page

    def _write_level(self, page_type, elements):
        # type: (int, list[tuple[bytes, bytes, int]]) -> list[tuple[bytes, bytes, int]]
        """Write one level of a tree, and return the elements of the level above: one for each page."""
        parents = []
        for page_elements in _split_into_pages(elements):
            first_key = b""
            if page_elements:
                first_key, _value, _number = page_elements[0]
            parents.append((first_key, b"", self._write_page(page_type, page_elements)))
        return parents

    def _write_page(self, page_type, elements):
        # type: (int, list[tuple[bytes, bytes, int]]) -> int
        """Write a page with as many overflow pages as it needs, and return its number."""
        headers = []
        contents = []
        distance = len(elements) * LEAF.size  # all keys and values follow all headers
        for key, value, flags_or_page in elements:
            if page_type == IS_LEAF:
                headers.append(LEAF.pack(flags_or_page, distance, len(key), len(value)))
            else:
                headers.append(BRANCH.pack(distance, len(key), flags_or_page))
            contents.append(key + value)
            distance += len(key) + len(value) - LEAF.size
        body = b"".join(headers + contents)

        number = self.next_page
        overflow_pages = (PAGE.size + len(body) - 1) // PAGE_SIZE
        page = PAGE.pack(number, page_type, len(elements), overflow_pages) + body
        self._stream.write(page.ljust((1 + overflow_pages) * PAGE_SIZE, b"\0"))
        self.next_page += 1 + overflow_pages
        return number


def _split_into_pages(elements):
    # type: (list[tuple[bytes, bytes, int]]) -> list[list[tuple[bytes, bytes, int]]]
    """Return the elements of each page. Without elements, there is one empty page."""
    pages = [[]]  # type: list[list[tuple[bytes, bytes, int]]]
    used_bytes = PAGE.size
    for index, element in enumerate(elements):
        key, value, _flags_or_page = element
        length = LEAF.size + len(key) + len(value)
        is_full = used_bytes + length > PAGE_SIZE
        # bolt requires at least two children of a branch, so both this page and the next must get two elements.
        if is_full and len(pages[-1]) >= 2 and len(elements) - index >= 2:
            pages.append([])
            used_bytes = PAGE.size
        pages[-1].append(element)
        used_bytes += length
    return pages
