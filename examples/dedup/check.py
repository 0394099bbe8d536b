"""Checks the output of the example against shards from ./gen. It needs pyarrow, and uses neither Fletch nor MinHash.

Similarities are exact. They are computed within each family of related documents, which the host of a URL names.
"""

import argparse
import gzip
import itertools
import json
import math
import re
import sys
import zlib
from collections import Counter, defaultdict
from collections.abc import Iterator
from pathlib import Path

import pyarrow.parquet

Texts = dict[str, bytes]  # by URL


def require(condition: object, problem: str) -> None:
    if not condition:
        sys.exit(f"wrong: {problem}")


def read_wet(file: gzip.GzipFile) -> Iterator[tuple[str, bytes]]:
    while file.readline():
        header = dict(line.decode().strip().split(": ", 1) for line in iter(file.readline, b"\r\n"))
        yield header["WARC-Target-URI"], file.read(int(header["Content-Length"]))
        file.read(4)


def read_json(file: gzip.GzipFile) -> Iterator[tuple[str, bytes]]:
    for line in file:
        try:
            record = json.loads(line)
        except ValueError:
            continue
        yield record["url"], record["text"].encode()


def read_shards(directory: Path) -> Texts:
    """Leaves out what the job quarantines: all of a damaged shard, and lines that are not JSON."""
    texts = {}
    for name, read in ("wet", read_wet), ("json", read_json):
        for path in sorted((directory / name).iterdir()):
            try:
                with gzip.open(path) as file:
                    texts |= dict(read(file))
            except (EOFError, gzip.BadGzipFile, zlib.error):
                print(f"{path} is damaged")
    return texts


def flaw(text: bytes) -> str | None:
    try:
        text.decode()
    except UnicodeDecodeError:
        return "encoding"
    if len(text) < 200:
        return "short"
    if text.count(b"{") + text.count(b"<") + text.count(b"|") > len(text) // 50:
        return "markup"
    lines = itertools.islice(Counter(text.split(b"\n")).items(), 10_000)
    if sum(len(line) * (n - 1) for line, n in lines) > len(text) // 3:
        return "repetitive"
    return None


def check_rejected(texts: Texts, directory: Path) -> Texts:
    """Returns the texts that pass the filter."""
    want = {url: reason for url, text in texts.items() if (reason := flaw(text))}
    rows = [json.loads(line) for path in directory.glob("part-*") for line in path.read_bytes().splitlines()]
    require(sorted((r["url"], r["reason"]) for r in rows) == sorted(want.items()), f"the {len(rows)} rejected documents are not the {len(want)} poor ones")
    return {url: text for url, text in texts.items() if url not in want}


def check_kept(good: Texts, directory: Path) -> list[str]:
    """Returns the URLs of the output, in its order."""
    urls = []
    for path in sorted(directory.glob("part-*")):
        for batch in pyarrow.parquet.ParquetFile(path).iter_batches(1000):
            for row in batch.to_pylist():
                require(good.get(row["url"]) == row["text"].encode(), f"{row['url']} is not a good document of the input")
                urls.append(row["url"])
    require(len({good[url] for url in urls}) == len(urls), "a text is kept twice")
    return urls


def shingles(text: bytes) -> set[int]:
    words = re.findall(r"\w+", text.decode().lower())
    return set(map(hash, zip(*(words[i:] for i in range(5)))))


def check_family(name: str, texts: set[bytes], kept: set[bytes]) -> float:
    """Checks what MinHash gets wrong less than once in a billion times. Returns the highest similarity."""
    require(texts & kept, f"nothing of {name} is kept")
    if len(texts) == 1:
        return 0
    sets = {text: shingles(text) for text in texts}
    nearest = dict.fromkeys(texts, 0.0)
    for a, b in itertools.combinations(texts, 2):
        common = len(sets[a] & sets[b])
        similarity = common / (len(sets[a]) + len(sets[b]) - common)
        require(similarity < 0.97 or not {a, b} <= kept, f"two texts of {name} with similarity {similarity:.2f} are kept")
        nearest[a], nearest[b] = max(nearest[a], similarity), max(nearest[b], similarity)
    require(all(nearest[text] > 0.05 for text in texts - kept), f"a text of {name} is dropped, but resembles no other")
    return max(nearest.values())


def check_near_duplicates(good: Texts, kept: set[bytes]) -> None:
    """A family of two texts must lose one as often as 14 bands of 8 rows predict, at each similarity."""
    families = defaultdict(set)
    for url, text in good.items():
        families[url.split("/")[2]].add(text)
    chances, found = defaultdict(list), Counter()
    for name, texts in families.items():
        similarity = check_family(name, texts, kept)
        if len(texts) == 2:
            tenth = min(int(similarity * 10), 9)
            chances[tenth].append(1 - (1 - similarity**8) ** 14)
            found[tenth] += len(texts - kept)
    print("similarity   pairs   found  expected")
    for tenth, ps in sorted(chances.items()):
        print(f"{tenth / 10:.1f} to {(tenth + 1) / 10:.1f} {len(ps):7} {found[tenth]:7} {sum(ps):9.0f}")
        deviation = math.sqrt(sum(p * (1 - p) for p in ps))
        require(abs(found[tenth] - sum(ps)) <= 4 * deviation + 0.01 * len(ps) + 1, "that is beyond the error of MinHash")


def check_shuffled(good: Texts, urls: list[str]) -> None:
    """Two documents of a random order are in the order of the input half of the time, both neighbours and distant ones."""
    position = {url: i for i, url in enumerate(good)}
    for distance in 1, len(urls) // 2:
        ascents = [position[a] < position[b] for a, b in zip(urls, urls[distance:])]
        require(abs(sum(ascents) - len(ascents) / 2) <= 2.5 * math.sqrt(len(ascents)), "the documents are not shuffled")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("shards", type=Path)
    parser.add_argument("output", type=Path)
    parser.add_argument("--any-order", action="store_true", help="accept an output that is not shuffled")
    args = parser.parse_args()
    texts = read_shards(args.shards)
    good = check_rejected(texts, args.output / "rejected")
    urls = check_kept(good, args.output / "kept")
    check_near_duplicates(good, {good[url] for url in urls})
    if not args.any_order:
        check_shuffled(good, urls)
    different = len(set(good.values()))
    print(f"correct: {len(urls)} kept, {len(texts) - len(good)} rejected, {len(good) - different} exact duplicates, {different - len(urls)} near duplicates")


if __name__ == "__main__":
    main()
