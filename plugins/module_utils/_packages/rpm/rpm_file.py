# Copyright (c) 2026, dbfleet contributors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads and writes .rpm files: a lead, a signature header, a package header and a compressed cpio archive.

A header is an index of tags, followed by a store that holds their values. See "RPM V4 Package format" in rpm's manual,
and rpm/rpmtag.h for the tag numbers. The output is readable by rpm 4.8 and later.

Reading checks the structure, and never allocates a size that a damaged file only claims. It verifies neither digests
nor signatures, and does not support files of 4 GiB or more.
"""

from __future__ import absolute_import, division, print_function

__metaclass__ = type

import collections
import gzip
import hashlib
import io
import os
import re
import stat
import struct
import time

from ansible.module_utils.common.text.converters import to_bytes, to_native

from ... import _annotations as t  # noqa: F401
from ... import _limits
from ..._errors import FleetError

LEAD = b"\xed\xab\xee\xdb"
LEAD_SIZE = 96
LEAD_NAME_BYTES = 65
# The lead's constant fields, for any architecture.
BINARY = 0
LINUX = 1
SIGNED_BY_HEADER = 5

HEADER = b"\x8e\xad\xe8\x01"
HEADER_START_SIZE = 16
"""The magic, four reserved bytes, the number of index entries and the size of the store."""
INDEX_ENTRY_SIZE = 16
"""A tag, its type, the offset of its value in the store, and the number of elements."""
SIGNATURE_ALIGNMENT = 8

# The types of tags.
INT16 = 3
INT32 = 4
INT64 = 5
STRING = 6
BINARY_DATA = 7
STRINGS = 8
TEXT = 9
NUMBERS = {INT16: "H", INT32: "I", INT64: "Q"}
"""The struct format of each numeric type. The value of such a tag is always a list."""

# The tags of the region that encloses a header's entries.
SIGNATURE_REGION = 62
PACKAGE_REGION = 63

Tag = collections.namedtuple("Tag", ["number", "kind"])

TAGS = {
    "NAME": Tag(1000, STRING),
    "VERSION": Tag(1001, STRING),
    "RELEASE": Tag(1002, STRING),
    "EPOCH": Tag(1003, INT32),
    "SUMMARY": Tag(1004, TEXT),
    "DESCRIPTION": Tag(1005, TEXT),
    "BUILDTIME": Tag(1006, INT32),
    "BUILDHOST": Tag(1007, STRING),
    "SIZE": Tag(1009, INT32),
    "VENDOR": Tag(1011, STRING),
    "LICENSE": Tag(1014, STRING),
    "GROUP": Tag(1016, TEXT),
    "URL": Tag(1020, STRING),
    "OS": Tag(1021, STRING),
    "ARCH": Tag(1022, STRING),
    "PREIN": Tag(1023, STRING),
    "POSTIN": Tag(1024, STRING),
    "PREUN": Tag(1025, STRING),
    "POSTUN": Tag(1026, STRING),
    "FILESIZES": Tag(1028, INT32),
    "FILEMODES": Tag(1030, INT16),
    "FILERDEVS": Tag(1033, INT16),
    "FILEMTIMES": Tag(1034, INT32),
    "FILEDIGESTS": Tag(1035, STRINGS),
    "FILELINKTOS": Tag(1036, STRINGS),
    "FILEFLAGS": Tag(1037, INT32),
    "FILEUSERNAME": Tag(1039, STRINGS),
    "FILEGROUPNAME": Tag(1040, STRINGS),
    "SOURCERPM": Tag(1044, STRING),
    "FILEVERIFYFLAGS": Tag(1045, INT32),
    "PROVIDENAME": Tag(1047, STRINGS),
    "REQUIREFLAGS": Tag(1048, INT32),
    "REQUIRENAME": Tag(1049, STRINGS),
    "REQUIREVERSION": Tag(1050, STRINGS),
    "CONFLICTFLAGS": Tag(1053, INT32),
    "CONFLICTNAME": Tag(1054, STRINGS),
    "CONFLICTVERSION": Tag(1055, STRINGS),
    "RPMVERSION": Tag(1064, STRING),
    "PREINPROG": Tag(1085, STRINGS),
    "POSTINPROG": Tag(1086, STRINGS),
    "PREUNPROG": Tag(1087, STRINGS),
    "POSTUNPROG": Tag(1088, STRINGS),
    "OBSOLETENAME": Tag(1090, STRINGS),
    "FILEDEVICES": Tag(1095, INT32),
    "FILEINODES": Tag(1096, INT32),
    "FILELANGS": Tag(1097, STRINGS),
    "PROVIDEFLAGS": Tag(1112, INT32),
    "PROVIDEVERSION": Tag(1113, STRINGS),
    "OBSOLETEFLAGS": Tag(1114, INT32),
    "OBSOLETEVERSION": Tag(1115, STRINGS),
    "DIRINDEXES": Tag(1116, INT32),
    "BASENAMES": Tag(1117, STRINGS),
    "DIRNAMES": Tag(1118, STRINGS),
    "PAYLOADFORMAT": Tag(1124, STRING),
    "PAYLOADCOMPRESSOR": Tag(1125, STRING),
    "PAYLOADFLAGS": Tag(1126, STRING),
    "PRETRANS": Tag(1151, STRING),
    "POSTTRANS": Tag(1152, STRING),
    "PRETRANSPROG": Tag(1153, STRINGS),
    "POSTTRANSPROG": Tag(1154, STRINGS),
    "LONGSIZE": Tag(5009, INT64),
    "FILEDIGESTALGO": Tag(5011, INT32),
    "PAYLOADDIGEST": Tag(5092, STRINGS),
}
NAMES = {tag.number: name for name, tag in TAGS.items()}
SCRIPTS = ("PRETRANS", "PREIN", "POSTIN", "PREUN", "POSTUN", "POSTTRANS")
SIGNATURE = {
    "SHA1": Tag(269, STRING),
    "SIZE": Tag(1000, INT32),
    "MD5": Tag(1004, BINARY_DATA),
    "PAYLOADSIZE": Tag(1007, INT32),
}

OPENPGP = (267, 268, 278, 1002, 1005)
"""The tags of the signature header that hold a signature."""

# The traits of a package that a node may refuse.
UNSIGNED = "unsigned"
MD5 = "md5"

# The bits of FILEFLAGS.
CONFIG = 1
MISSINGOK = 8  # a configuration file that stays deleted
NOREPLACE = 16  # a configuration file that stays in place when edited
GHOST = 64  # a file that is listed, and not in the archive

# The values of FILEDIGESTALGO.
MD5_ALGORITHM = 1
SHA256_ALGORITHM = 8

MODE_BITS = 0xFFFF
"""FILEMODES has 16 bits."""
DIRECTORY_SIZE = 4096

BUILD_HOST = "dbfleet.invalid"
"""Identifies the packages that are written here."""

RELATIONS = (("Requires", "REQUIRE"), ("Provides", "PROVIDE"), ("Conflicts", "CONFLICT"), ("Obsoletes", "OBSOLETE"))
"""Each field, and the prefix of its three parallel tags: NAME, FLAGS and VERSION."""
LESS = 2
GREATER = 4
EQUAL = 8
COMPARISONS = collections.OrderedDict([("<", LESS), (">", GREATER), ("=", EQUAL)])
RPMLIB = 1 << 24
"""Marks an rpmlib() dependency, which names a feature of rpm itself."""
REQUIRED_FEATURES = (
    ("CompressedFileNames", "3.0.4-1"),
    ("FileDigests", "4.6.0-1"),
    ("PayloadFilesHavePrefix", "4.0-1"),
)
"""The rpm features that packages written here need."""

CPIO = b"07070"
"""How the magic of every supported cpio header begins."""
PLAIN_CPIO = b"070701"
LARGE_CPIO = b"07070X"
CPIO_HEADER_SIZE = 110
CPIO_FIELD_DIGITS = 8
CPIO_ALIGNMENT = 4
LAST = "TRAILER!!!"
"""The name of the entry that ends an archive."""
CHUNK = 1 << 20

CpioHeader = collections.namedtuple(
    "CpioHeader", "inode mode uid gid links mtime size dev_major dev_minor rdev_major rdev_minor name_size checksum"
)
"""The hexadecimal fields that follow the magic, in their order."""


def is_packed_conffile(flags):
    # type: (int) -> bool
    """Return whether FILEFLAGS are those of a configuration file that is in the archive."""
    return bool(flags & CONFIG) and not flags & GHOST


def _padding(size, alignment):
    # type: (int, int) -> int
    """Return the bytes from a size to the next multiple of alignment."""
    return -size % alignment


# Reading

Headers = collections.namedtuple("Headers", ["signature", "package", "raw_package"])
"""The signature's tags by number, the package's tags by name, and the bytes of the package header."""


def read_headers(stream):
    # type: (t.Any) -> Headers
    """Return both headers, and leave the stream at the archive. Raises ValueError for a malformed file."""
    if len(stream.read(LEAD_SIZE)) < LEAD_SIZE:
        raise ValueError("it ends within its first bytes")
    signature, raw_signature = _read_header(stream)
    stream.read(_padding(len(raw_signature), SIGNATURE_ALIGNMENT))
    package, raw_package = _read_header(stream)
    return Headers(signature, _by_name(package), raw_package)


def _by_name(tags):
    # type: (dict[int, t.Any]) -> dict[str, t.Any]
    """Return the known, non-empty tags by name. Raises ValueError if their types or directories are wrong."""
    named = {NAMES[number]: value for number, value in tags.items() if number in NAMES and value != []}
    for name, value in named.items():
        if not _is_well_typed(name, value):
            raise ValueError("its tag {0} has the wrong type".format(name))
    directory_count = len(named.get("DIRNAMES", []))
    if any(index >= directory_count for index in named.get("DIRINDEXES", [])):
        raise ValueError("a file refers to a directory that is not listed")
    return named


def _is_well_typed(name, value):
    # type: (str, t.Any) -> bool
    """Return whether a value has the type that its tag should have."""
    kind = TAGS[name].kind
    if isinstance(value, str):
        # A script's interpreter may be a string or a list.
        return kind in (STRING, TEXT) or name.endswith("PROG")
    if not isinstance(value, list):
        return False
    if isinstance(value[0], str):
        return kind == STRINGS
    return kind in NUMBERS


def _read(stream, size):
    # type: (t.Any, int) -> bytes
    """Read up to size bytes. A plain read would allocate a damaged size at once."""
    chunks = []  # type: list[bytes]
    while size > 0:
        chunk = stream.read(min(size, CHUNK))
        if not chunk:
            break
        chunks.append(chunk)
        size -= len(chunk)
    return b"".join(chunks)


def _read_header(stream):
    # type: (t.Any) -> tuple[dict[int, t.Any], bytes]
    """Return the next header's values by tag number, and its bytes."""
    start = stream.read(HEADER_START_SIZE)
    if len(start) < HEADER_START_SIZE or not start.startswith(HEADER):
        raise ValueError("there is no header where one should be")
    entry_count, store_size = struct.unpack(">8xII", start)
    index_size = INDEX_ENTRY_SIZE * entry_count
    if index_size + store_size > _limits.METADATA.maximum:
        raise ValueError("a header exceeds the limit of " + _limits.METADATA.text)
    content = _read(stream, index_size + store_size)
    if len(content) < index_size + store_size:
        raise ValueError("it ends within a header")

    store = content[index_size:]
    values = {}
    for position in range(0, index_size, INDEX_ENTRY_SIZE):
        number, kind, offset, count = struct.unpack_from(">IIII", content, position)
        try:
            values[number] = _unpack_value(store, kind, offset, count)
        except (struct.error, IndexError):
            raise ValueError("a header entry exceeds the header")
    return values, start + content


def _unpack_value(store, kind, offset, count):
    # type: (bytes, int, int, int) -> t.Any
    """Return a tag's value: a list of numbers or strings, one string, or bytes for any other type."""
    if offset + count > len(store):  # Python 2.7 allocates a format before it compares sizes
        raise IndexError(offset + count)
    if kind in NUMBERS:
        return list(struct.unpack_from(">{0}{1}".format(count, NUMBERS[kind]), store, offset))
    if kind in (STRING, STRINGS, TEXT):
        texts = [to_native(text) for text in store[offset:].split(b"\0", count)[:count]]
        return texts if kind == STRINGS else texts[0]
    return store[offset : offset + count]


class Metadata(object):
    """A package's metadata, read from its header.

    paths: everything that it lists; files: those that are no directories; conffiles: its regular configuration files.
    """

    def __init__(self, header):
        # type: (dict[str, t.Any]) -> None
        self.header = header
        self.name = header["NAME"]
        self.arch = header["ARCH"]
        self.version = "{0}-{1}".format(header["VERSION"], header["RELEASE"])
        if "EPOCH" in header:
            self.version = "{0}:{1}".format(header["EPOCH"][0], self.version)
        size = header["LONGSIZE"] if "LONGSIZE" in header else header.get("SIZE", [0])
        self.installed_size = size[0]

        self.relations = {}  # type: dict[str, str]
        for field, prefix in RELATIONS:
            text = _format_relations(header, prefix)
            if text:
                self.relations[field] = text

        self.paths = []  # type: list[str]
        for directory_index, base_name in zip(header.get("DIRINDEXES", []), header.get("BASENAMES", [])):
            self.paths.append(header["DIRNAMES"][directory_index] + base_name)
        rows = list(zip(self.paths, header.get("FILEMODES", []), header.get("FILEFLAGS", [])))
        self.files = [path for path, mode, _flags in rows if not stat.S_ISDIR(mode)]
        self.conffiles = [path for path, mode, flags in rows if stat.S_ISREG(mode) and is_packed_conffile(flags)]


def _format_relations(header, prefix):
    # type: (dict[str, t.Any], str) -> str
    """Format the relations of one field as in a spec file, without rpmlib() and config()."""
    rows = zip(header.get(prefix + "NAME", []), header.get(prefix + "FLAGS", []), header.get(prefix + "VERSION", []))
    relations = []
    for name, flags, version in rows:
        if flags & RPMLIB or name.startswith(("rpmlib(", "config(")):
            continue
        if version:
            operator = "".join(sign for sign, bit in COMPARISONS.items() if flags & bit)
            relations.append(" ".join([name, operator, version]))
        else:
            relations.append(name)
    return ", ".join(relations)


def traits(signature, header):
    # type: (dict[int, t.Any], dict[str, t.Any]) -> list[str]
    """Return the properties of a package that a node may refuse."""
    refusable = []
    if not any(number in signature for number in OPENPGP):
        refusable.append(UNSIGNED)
    if "FILEDIGESTS" in header and header.get("FILEDIGESTALGO", [MD5_ALGORITHM]) == [MD5_ALGORITHM]:
        refusable.append(MD5)
    return refusable


def read_traits(path):
    # type: (str) -> list[str]
    """Return the traits of a package file that was read before."""
    with open(path, "rb") as stream:
        headers = read_headers(stream)
    return traits(headers.signature, headers.package)


def read_metadata(path):
    # type: (str) -> Metadata
    """Return the metadata of a package file. Raises FleetError if it is malformed."""
    try:
        with io.open(path, "rb") as stream:
            return Metadata(read_headers(stream).package)
    except (ValueError, KeyError) as error:
        raise FleetError("{0} is not a readable rpm package: {1}".format(path, error), remedy="get the package again")


Entry = collections.namedtuple("Entry", ["path", "mode", "inode", "links", "content"])
"""One file of an archive. path: absolute; content: a stream, which may be left unread."""


class _Content(object):
    """The next size bytes of a stream, as a stream. left is the number of unread bytes."""

    def __init__(self, stream, size):
        # type: (t.Any, int) -> None
        self._stream = stream
        self.left = size

    def read(self, size=-1):
        # type: (int) -> bytes
        if size < 0 or size > self.left:
            size = self.left
        data = _read(self._stream, size)
        if not data and self.left:
            raise ValueError("its archive ends within a file")
        self.left -= len(data)
        return data


def entries(stream):
    # type: (t.Any) -> t.Iterator[Entry]
    """Yield the entries of an uncompressed cpio archive, and read it to its end. Raises ValueError if malformed."""
    while True:
        header = _read_cpio_header(stream)
        padded_name_size = header.name_size + _padding(CPIO_HEADER_SIZE + header.name_size, CPIO_ALIGNMENT)
        name = to_native(stream.read(padded_name_size).rstrip(b"\0"))
        if name == LAST:
            while stream.read(CHUNK):  # makes the decompressor verify its checksum
                pass
            return
        content = _Content(stream, header.size)
        yield Entry("/" + re.sub(r"^\.?/", "", name), header.mode, header.inode, header.links, content)
        while content.left:
            content.read(CHUNK)
        stream.read(_padding(header.size, CPIO_ALIGNMENT))


def _read_cpio_header(stream):
    # type: (t.Any) -> CpioHeader
    raw = stream.read(CPIO_HEADER_SIZE)
    if raw.startswith(LARGE_CPIO):
        raise ValueError("it holds a file of 4 GiB or more")
    if len(raw) < CPIO_HEADER_SIZE or not raw.startswith(CPIO):
        raise ValueError("its archive has no end")
    offsets = range(len(PLAIN_CPIO), CPIO_HEADER_SIZE, CPIO_FIELD_DIGITS)
    fields = [int(raw[offset : offset + CPIO_FIELD_DIGITS], 16) for offset in offsets]
    header = CpioHeader(*fields)
    if min(fields) < 0 or header.name_size > CHUNK:
        raise ValueError("its archive has a malformed entry")
    return header


# Writing

File = collections.namedtuple("File", ["path", "source", "flags", "verified", "user", "group", "language"])
"""A file to pack. path: in the package; source: on disk; the other fields come from rpm's database."""

Packed = collections.namedtuple("Packed", ["file", "status", "link", "size", "digest", "inode"])
"""A packed file. status: from os.lstat; link: its target, or ""; digest: its SHA-256, or ""."""


def write(target, header, files):
    # type: (str, dict[str, t.Any], list[File]) -> None
    """Write a package. header: its metadata, by the names in TAGS. Hard links become copies."""
    archive = target + ".archive"
    try:
        packed_files, uncompressed_size = _write_archive(archive, files)
        tags = _with_mandatory_tags(header)
        tags.update(_file_tags(packed_files))
        raw_header = pack_header(tags)
        _assemble(target, "{NAME}-{VERSION}-{RELEASE}".format(**header), raw_header, archive, uncompressed_size)
    finally:
        if os.path.exists(archive):
            os.unlink(archive)


def pack_header(header):
    # type: (dict[str, t.Any]) -> bytes
    """Return the bytes of a package header, given its tags by name."""
    return _pack(header, TAGS, PACKAGE_REGION)


def relation_tags(relations):
    # type: (dict[str, str]) -> dict[str, t.Any]
    """Convert the relations of Metadata to header tags."""
    tags = {}  # type: dict[str, t.Any]
    for field, prefix in RELATIONS:
        for relation in relations.get(field, "").split(", "):
            if not relation:
                continue
            name, _space, constraint = relation.partition(" ")
            operator, _space, rest = constraint.partition(" ")
            version, _space, _ignored = rest.partition(" ")
            add_relation(tags, prefix, name, sum(COMPARISONS[sign] for sign in operator), version)
    return tags


def add_relation(tags, prefix, name, flags, version):
    # type: (dict[str, t.Any], str, str, int, str) -> None
    """Append a relation to the three tags of a prefix in RELATIONS."""
    tags.setdefault(prefix + "NAME", []).append(name)
    tags.setdefault(prefix + "FLAGS", []).append(flags)
    tags.setdefault(prefix + "VERSION", []).append(version)


def _with_mandatory_tags(header):
    # type: (dict[str, t.Any]) -> dict[str, t.Any]
    """Return a header with defaults for the mandatory tags, and with the tags that describe our format."""
    tags = {
        "SUMMARY": header["NAME"],
        "DESCRIPTION": "",
        "LICENSE": "",
        "GROUP": "",
        "OS": "linux",
        "RPMVERSION": "4.8.0",
        "BUILDHOST": BUILD_HOST,
        "BUILDTIME": [int(time.time())],
        "SOURCERPM": "{NAME}-{VERSION}-{RELEASE}.src.rpm".format(**header),
    }
    tags.update(header)
    tags.update(PAYLOADFORMAT="cpio", PAYLOADCOMPRESSOR="gzip", PAYLOADFLAGS="1")
    for name in ("REQUIRENAME", "REQUIREFLAGS", "REQUIREVERSION"):
        tags[name] = list(header.get(name, []))  # the caller's lists stay as they are
    for feature, version in REQUIRED_FEATURES:
        add_relation(tags, "REQUIRE", "rpmlib({0})".format(feature), RPMLIB | LESS | EQUAL, version)
    return tags


def _write_archive(path, files):
    # type: (str, list[File]) -> tuple[list[Packed], int]
    """Write the archive, and return the packed files and the uncompressed size."""
    packed_files = []
    # The fastest level, because the node is serving.
    with open(path, "wb") as raw, gzip.GzipFile("", "wb", compresslevel=1, fileobj=raw, mtime=0) as compressed:
        archive = _CountingStream(compressed)
        for inode, file in enumerate(sorted(files), 1):
            packed_files.append(_write_entry(archive, file, inode))
        archive.write(_cpio_header(LAST, inode=0, mode=0, mtime=0, size=0))
    return packed_files, archive.size


def _write_entry(archive, file, inode):
    # type: (_CountingStream, File, int) -> Packed
    """Write one file to the archive, unless it is a ghost, and describe it for the header."""
    status = os.lstat(file.source)
    is_regular = stat.S_ISREG(status.st_mode)
    link = os.readlink(file.source) if stat.S_ISLNK(status.st_mode) else ""
    size = status.st_size if is_regular else len(to_bytes(link))
    digest = ""
    if not file.flags & GHOST:
        archive.write(_cpio_header("." + file.path, inode, status.st_mode, int(status.st_mtime), size))
        if is_regular:
            digest = _write_content(archive, file.source, size)
        archive.write(to_bytes(link) + b"\0" * _padding(size, CPIO_ALIGNMENT))
    return Packed(file, status, link, size, digest, inode)


class _CountingStream(object):
    """A stream that counts the bytes written."""

    def __init__(self, stream):
        # type: (t.Any) -> None
        self._stream = stream
        self.size = 0

    def write(self, data):
        # type: (bytes) -> None
        self._stream.write(data)
        self.size += len(data)


def _write_content(archive, path, size):
    # type: (_CountingStream, str, int) -> str
    """Write exactly size bytes of a file, and return their SHA-256."""
    digest = hashlib.sha256()
    unwritten = size
    with open(path, "rb") as source:
        while unwritten:
            data = source.read(min(CHUNK, unwritten))
            if not data:
                raise ValueError("{0} became shorter while it was read".format(path))
            digest.update(data)
            archive.write(data)
            unwritten -= len(data)
    return digest.hexdigest()


def _cpio_header(name, inode, mode, mtime, size):
    # type: (str, int, int, int, int) -> bytes
    """Return an entry's header with its name, padded."""
    raw_name = to_bytes(name) + b"\0"
    zeros = CpioHeader(**dict.fromkeys(CpioHeader._fields, 0))
    fields = zeros._replace(inode=inode, mode=mode, links=1, mtime=mtime, size=size, name_size=len(raw_name))
    digits = "".join("{0:08x}".format(field) for field in fields)
    header = PLAIN_CPIO + to_bytes(digits) + raw_name
    return header + b"\0" * _padding(len(header), CPIO_ALIGNMENT)


def _file_tags(packed_files):
    # type: (list[Packed]) -> dict[str, t.Any]
    """Return the tags that describe the files. Most are parallel lists."""
    if not packed_files:
        return {"SIZE": [0]}
    parents = [os.path.dirname(packed.file.path).rstrip("/") + "/" for packed in packed_files]
    directories = sorted(set(parents))
    return {
        "SIZE": [sum(packed.size for packed in packed_files if stat.S_ISREG(packed.status.st_mode))],
        "FILESIZES": [
            DIRECTORY_SIZE if stat.S_ISDIR(packed.status.st_mode) else packed.size for packed in packed_files
        ],
        "FILEMODES": [packed.status.st_mode for packed in packed_files],
        "FILERDEVS": [0] * len(packed_files),
        "FILEMTIMES": [int(packed.status.st_mtime) for packed in packed_files],
        "FILEDIGESTS": [packed.digest for packed in packed_files],
        "FILELINKTOS": [packed.link for packed in packed_files],
        "FILEFLAGS": [packed.file.flags for packed in packed_files],
        "FILEUSERNAME": [packed.file.user for packed in packed_files],
        "FILEGROUPNAME": [packed.file.group for packed in packed_files],
        "FILEVERIFYFLAGS": [packed.file.verified for packed in packed_files],
        "FILEDEVICES": [1] * len(packed_files),
        "FILEINODES": [packed.inode for packed in packed_files],
        "FILELANGS": [packed.file.language for packed in packed_files],
        "DIRINDEXES": [directories.index(parent) for parent in parents],
        "BASENAMES": [os.path.basename(packed.file.path) for packed in packed_files],
        "DIRNAMES": directories,
        "FILEDIGESTALGO": [SHA256_ALGORITHM],
    }


def _pack(values, tags, region):
    # type: (dict[str, t.Any], dict[str, Tag], int) -> bytes
    """Serialize a header. rpm requires entries sorted by tag and enclosed in a region."""
    index = []
    store = b""
    for name in sorted(values, key=lambda tag_name: tags[tag_name].number):
        value = values[name]
        number, kind = tags[name]
        if kind == STRINGS and not isinstance(value, list):  # a script interpreter without arguments
            kind = STRING
        data, count = _pack_value(kind, value)
        if kind in NUMBERS:
            store += b"\0" * _padding(len(store), struct.calcsize(NUMBERS[kind]))
        index.append(struct.pack(">IIII", number, kind, len(store), count))
        store += data

    # The region is the first entry. Its value ends the store, and is an entry whose offset spans the index backwards.
    entry_count = len(index) + 1
    index.insert(0, struct.pack(">IIII", region, BINARY_DATA, len(store), INDEX_ENTRY_SIZE))
    store += struct.pack(">IIiI", region, BINARY_DATA, -INDEX_ENTRY_SIZE * entry_count, INDEX_ENTRY_SIZE)
    return HEADER + struct.pack(">4xII", entry_count, len(store)) + b"".join(index) + store


def _pack_value(kind, value):
    # type: (int, t.Any) -> tuple[bytes, int]
    """Return a value's bytes, and its count for the index."""
    if kind in NUMBERS:
        return struct.pack(">{0}{1}".format(len(value), NUMBERS[kind]), *value), len(value)
    if kind == STRINGS:
        return b"".join(to_bytes(text) + b"\0" for text in value), len(value)
    if kind == BINARY_DATA:
        return value, len(value)
    return to_bytes(value) + b"\0", 1


def _assemble(target, name, header, archive, uncompressed_size):
    # type: (str, str, bytes, str, int) -> None
    """Write the package file: the lead, a signature header of sizes and digests, the header and the archive."""
    signature = {
        "SHA1": hashlib.sha1(header).hexdigest(),
        "SIZE": [len(header) + os.path.getsize(archive)],
        "PAYLOADSIZE": [uncompressed_size],
    }  # type: dict[str, t.Any]
    md5 = _md5_of(header, archive)
    if md5:  # old rpm versions verify it
        signature["MD5"] = md5
    raw_signature = _pack(signature, SIGNATURE, SIGNATURE_REGION)
    raw_signature += b"\0" * _padding(len(raw_signature), SIGNATURE_ALIGNMENT)

    lead_name = to_bytes(name)[:LEAD_NAME_BYTES]
    # After the magic: the format's version 3.0, the package's type, its architecture, name, system and signature type.
    lead = struct.pack(">4sBBhh66shh16x", LEAD, 3, 0, BINARY, LINUX, lead_name, LINUX, SIGNED_BY_HEADER)
    with open(target, "wb") as package:
        package.write(lead + raw_signature + header)
        for data in _chunks(archive):
            package.write(data)


def _md5_of(header, archive):
    # type: (bytes, str) -> t.Optional[bytes]
    """Return the MD5 of the header and the archive, or None in FIPS mode, where neither Python nor rpm supports it."""
    try:
        digest = hashlib.md5(header)
    except ValueError:
        return None
    for data in _chunks(archive):
        digest.update(data)
    return digest.digest()


def _chunks(path):
    # type: (str) -> t.Iterator[bytes]
    with open(path, "rb") as stream:
        data = stream.read(CHUNK)
        while data:
            yield data
            data = stream.read(CHUNK)
