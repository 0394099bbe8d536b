"""Writes numbered lines of 1,000 bytes as one text file, as 256 files, and as a Parquet file with 64 row groups."""

import os
import random
import sys

import polars

directory, count = sys.argv[1], int(sys.argv[2])
draw = random.Random(1)
lines = [f"{n:08} {draw.randbytes(495).hex()}" for n in range(count)]
os.makedirs(f"{directory}/files", exist_ok=True)
for number in range(256):
    with open(f"{directory}/files/{number:03}.txt", "w") as f:
        f.writelines(line + "\n" for line in lines[number * count // 256 : (number + 1) * count // 256])
with open(f"{directory}/lines.txt", "w") as f:
    f.writelines(line + "\n" for line in lines)
polars.DataFrame({"Line": lines}).write_parquet(f"{directory}/lines.parquet", row_group_size=count // 64, compression="uncompressed")
