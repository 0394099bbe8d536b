package transfer

import (
	"io"
	"net/http"

	"github.com/pierrec/lz4/v4"
)

// A request with "Accept-Encoding: lz4" may get its response as an LZ4 frame. lengthHeader then has the length before compression.
const (
	encoding     = "lz4"
	lengthHeader = "Fletch-Length"
)

// encode lets send write the body of w, and compresses it if the request asks for that. LZ4's blocks are small, so that compressing,
// sending and decompressing overlap. The frames and headers inside have their own checksums.
func encode(w http.ResponseWriter, r *http.Request, send func(body io.Writer) error) error {
	if r.Header.Get("Accept-Encoding") != encoding {
		return send(w)
	}
	w.Header().Set("Content-Encoding", encoding)
	w.Header().Set(lengthHeader, w.Header().Get("Content-Length"))
	w.Header().Del("Content-Length")
	body := lz4.NewWriter(w)
	if err := body.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false)); err != nil {
		return err
	}
	if err := send(struct{ io.Writer }{body}); err != nil { // without ReadFrom, which would end the frame
		return err
	}
	return body.Close()
}

// decompressed is the body of a compressed response.
type decompressed struct {
	*lz4.Reader
	body io.ReadCloser
}

// Close reads the end of the frame, without which the connection can't be used again.
func (d decompressed) Close() error {
	io.CopyN(io.Discard, d.body, 64) //nolint:errcheck // at worst the connection is closed
	return d.body.Close()
}
