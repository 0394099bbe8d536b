"""Copies a directory of Parquet files, and hides the Arrow schema in the footer of each copy. No other byte changes.

The schema that tpchgen-cli adds calls the strings views, and Daft refuses such files. Without it, readers use Parquet's own types.
"""

import mmap
import pathlib
import shutil
import sys

source, copy = sys.argv[1:]
shutil.copytree(source, copy, dirs_exist_ok=True)
for path in pathlib.Path(copy).iterdir():
    with path.open("r+b") as file, mmap.mmap(file.fileno(), 0) as content:
        content.seek(content.rfind(b"ARROW:schema"))
        content.write(b"hidden_arrow")
