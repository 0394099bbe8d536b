"""Writes the archives of this directory. It needs wget, and the packages warcio, brotli and zstandard."""

import gzip
import http.server
import io
import struct
import subprocess
import threading
import zlib

import brotli
import zstandard
from warcio.warcwriter import WARCWriter

PAGE = "<p>Grüße</p>\r\n\r\nWARC/1.0\r\n".encode() * 3
BODIES = {"identity": PAGE, "gzip": gzip.compress(PAGE), "deflate": zlib.compress(PAGE), "br": brotli.compress(PAGE), "zstd": zstandard.compress(PAGE)}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        body = BODIES[self.path[1:]]
        self.send_response(200)
        self.send_header("Content-Encoding", self.path[1:])
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for chunk in body[:11], body[11:], b"":
            self.wfile.write(b"%x\r\n%s\r\n" % (len(chunk), chunk))


server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
urls = [f"http://127.0.0.1:{server.server_port}/{name}" for name in BODIES]
subprocess.run(["wget", "-q", "--no-proxy", "--warc-file=wget", "-O", "/dev/null", *urls], check=True)


def text(n, compress):
    out = io.BytesIO()
    writer = WARCWriter(out, gzip=compress, warc_version="1.1")
    headers = {"WARC-Date": "2026-05-01T10:00:00.25Z", "WARC-Record-ID": f"<urn:x:{n}>", "WARC-Identified-Content-Language": "deu"}
    writer.write_record(writer.create_warc_record(f"https://example.com/{n}", "conversion", io.BytesIO(PAGE), len(PAGE), "text/plain", headers))
    return out.getvalue()


with open("warcio.wet.gz", "wb") as f:
    f.writelines(text(n, True) for n in range(3))

dictionary = zstandard.train_dictionary(512, [text(n, False) for n in range(200)])
for name, stored in ("dictionary", dictionary.as_bytes()), ("compressed-dictionary", zstandard.compress(dictionary.as_bytes())):
    with open(name + ".wet.zst", "wb") as f:
        f.write(struct.pack("<II", 0x184D2A5D, len(stored)) + stored)
        f.writelines(zstandard.ZstdCompressor(dict_data=dictionary, write_checksum=True).compress(text(n, False)) for n in range(3))
