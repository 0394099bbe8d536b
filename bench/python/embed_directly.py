"""Does the work of examples/embed without Fletch, with the example's model on all cores. PYTHONPATH must have the example's directory.

    embed_directly.py run INPUT OUTPUT
    embed_directly.py compare OUTPUT OUTPUT
"""

import multiprocessing
import os
import sys

os.environ["OMP_NUM_THREADS"] = "1"

import numpy as np
import pyarrow as pa
import pyarrow.json
import pyarrow.parquet as pq
from embed import Model

BATCH_ROWS = 16
model = None


def embed(texts):
    global model
    model = model or Model("Xenova/all-MiniLM-L6-v2")
    return model.embed(texts)


def run(source, output):
    with multiprocessing.get_context("fork").Pool(len(os.sched_getaffinity(0))) as pool:
        table = pyarrow.json.read_json(source)
        texts = table["text"].to_pylist()
        vectors = list(pool.imap(embed, (texts[i : i + BATCH_ROWS] for i in range(0, len(texts), BATCH_ROWS))))
    os.mkdir(output)
    pq.write_table(table.append_column("embedding", pa.chunked_array(vectors)), os.path.join(output, "part-00000.parquet"))


def compare(*outputs):
    a, b = (pq.read_table(output).to_pydict() for output in outputs)
    np.testing.assert_allclose(a.pop("embedding"), b.pop("embedding"), atol=1e-5)
    assert a == b, "the documents differ"


if __name__ == "__main__":
    {"run": run, "compare": compare}[sys.argv[1]](*sys.argv[2:])
