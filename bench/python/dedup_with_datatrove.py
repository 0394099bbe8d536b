"""Does the work of examples/dedup with datatrove's four MinHash steps, on all cores.

Each choice favours datatrove: it splits words at spaces instead of running spaCy, normalises neither accents nor numbers, reads WET
without guessing types and encodings, decompresses and filters once, forks its workers, and does not shuffle. Exact duplicates need no
steps of their own, because MinHash finds them too.
"""

import argparse
import os
import sys
import tempfile
from pathlib import Path

import pyarrow
from datatrove.data import Document
from datatrove.executor import LocalPipelineExecutor
from datatrove.pipeline.dedup.minhash import MinhashConfig, MinhashDedupBuckets, MinhashDedupCluster, MinhashDedupFilter, MinhashDedupSignature
from datatrove.pipeline.filters import LambdaFilter
from datatrove.pipeline.readers import JsonlReader
from datatrove.pipeline.readers.base import BaseDiskReader
from datatrove.pipeline.writers import JsonlWriter, ParquetWriter
from datatrove.utils.text import TextNormConfig
from datatrove.utils.word_tokenizers import WordTokenizer
from warcio.archiveiterator import ArchiveIterator

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "examples" / "dedup"))
from check import flaw  # the example's quality rules


class WetReader(BaseDiskReader):
    name = "WET"

    def read_file(self, filepath: str):
        with self.data_folder.open(filepath, "rb") as file:
            for record in ArchiveIterator(file):
                if record.rec_type == "conversion":
                    yield Document(text=record.content_stream().read().decode(), id=record.rec_headers["WARC-Target-URI"])


class Spaces(WordTokenizer):
    word_tokenize = staticmethod(str.split)
    sent_tokenize = span_tokenize = None  # MinHash needs no sentences


def is_good(document: Document) -> bool | tuple[bool, str]:
    reason = flaw(document.text.encode())
    return (False, reason) if reason else True


def deduplicate(shards: str, output: str, scratch: str) -> None:
    cores = len(os.sched_getaffinity(0))
    tasks = min(cores, len(os.listdir(f"{shards}/wet")))
    config = MinhashConfig(norm_config=TextNormConfig(norm_numbers=False, norm_unicode_diacritics=False))
    rejected = JsonlWriter(
        f"{output}/rejected", "part-${rank}.jsonl", compression=None, adapter=lambda _, d: {"url": d.id, "reason": d.metadata["filter_reason"]}
    )
    kept = ParquetWriter(
        f"{output}/kept", "part-${rank}.parquet", compression="zstd", adapter=lambda _, d: {"url": d.id, "text": d.text},
        schema=pyarrow.schema({"url": pyarrow.string(), "text": pyarrow.string()}),
        max_file_size=-1, use_content_defined_chunking=False, write_page_index=False,
    )
    sign = [
        WetReader(f"{shards}/wet"),
        JsonlReader(f"{shards}/json", id_key="url"),
        LambdaFilter(is_good, exclusion_writer=rejected),
        JsonlWriter(f"{scratch}/good", compression=None),
        MinhashDedupSignature(f"{scratch}/signatures", config, language=Spaces()),
    ]
    steps = [
        (tasks, sign),
        (config.num_buckets, [MinhashDedupBuckets(f"{scratch}/signatures", f"{scratch}/pairs", config=config, lines_to_buffer=1000)]),
        (1, [MinhashDedupCluster(f"{scratch}/pairs", f"{scratch}/remove", config, lines_to_buffer=1000)]),
        (tasks, [JsonlReader(f"{scratch}/good"), MinhashDedupFilter(f"{scratch}/remove"), kept]),
    ]
    for i, (n, pipeline) in enumerate(steps):
        LocalPipelineExecutor(pipeline, tasks=n, workers=min(n, cores), logging_dir=f"{scratch}/logs/{i}", start_method="fork").run()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--input", required=True)
    parser.add_argument("--output", required=True)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        deduplicate(args.input, args.output, directory)
