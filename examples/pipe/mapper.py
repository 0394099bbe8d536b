"""Prints each word of the input with the count 1."""

import sys

# Bytes, so that the result depends neither on the locale nor on the text's encoding.
for line in sys.stdin.buffer:
    for word in line.split():
        sys.stdout.buffer.write(word + b"\t1\n")
