"""Answers an Arrow stream of texts with one of their embeddings. Usage: embed.py MODEL_OR_FOLDER"""

import os
import sys

os.environ.setdefault("ORT_DISABLE_TELEMETRY", "1")  # or ONNX Runtime reports its use to Microsoft

import numpy as np
import onnxruntime
import pyarrow as pa
from tokenizers import Tokenizer, Truncation

DIMENSIONS = 384
MAX_TOKENS = 256


def find(model, name):
    """Returns the path of a model's file, which it downloads unless the model is a folder."""
    if os.path.isdir(model):
        return os.path.join(model, name)
    from huggingface_hub import hf_hub_download

    return hf_hub_download(model, name)


class Model:
    def __init__(self, model):
        tokenizer = Tokenizer.from_file(find(model, "tokenizer.json"))
        tokenizer.padding, tokenizer.truncation = None, Truncation(max_length=MAX_TOKENS)
        self.tokenizer = tokenizer.compile()
        options = onnxruntime.SessionOptions()
        options.intra_op_num_threads = int(os.environ.get("OMP_NUM_THREADS", "1"))
        self.session = onnxruntime.InferenceSession(find(model, "onnx/model.onnx"), options, providers=["CPUExecutionProvider"])

    def embed(self, texts):
        """Returns a column of unit vectors. Each text runs alone, so no CPU time is spent on padding."""
        vectors = []
        for text in texts:
            ids = np.array([self.tokenizer.encode(text).ids], dtype=np.int64)
            inputs = {"input_ids": ids, "attention_mask": np.ones_like(ids), "token_type_ids": np.zeros_like(ids)}
            mean = self.session.run(None, inputs)[0][0].mean(axis=0)
            vectors.append(mean / np.linalg.norm(mean))
        return pa.FixedSizeListArray.from_arrays(np.concatenate(vectors), DIMENSIONS)


def main():
    output = open(os.dup(1), "wb", buffering=0)
    os.dup2(2, 1)  # whatever is printed goes to the job's log
    model = Model(sys.argv[1])
    schema = pa.schema({"embedding": pa.list_(pa.float32(), DIMENSIONS)})
    with pa.ipc.new_stream(output, schema) as answers:
        for batch in pa.ipc.open_stream(sys.stdin.buffer):
            answers.write(pa.record_batch([model.embed(batch["value"].to_pylist())], schema=schema))


if __name__ == "__main__":
    main()
