package input

import (
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/mikelolasagasti/xz"

	"fletch/internal/base/files/content"
)

var errWindow = fmt.Errorf("decompressing needs more than %d MiB of memory: compress the file again without --ultra and --long",
	content.MaxWindowBytes>>20)

var errUnsupported = errors.New("decompressing needs a dictionary or an option that Fletch lacks: compress the file again with the default options")

var errTruncated = fmt.Errorf("the compressed file is truncated: write it again%.0w", io.ErrUnexpectedEOF)

// explainPacked says what is wrong with a compressed file, and what to do.
func explainPacked(err error) error {
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, xz.ErrBuf):
		return errTruncated
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded), errors.Is(err, xz.ErrMemlimit):
		return errWindow
	case errors.Is(err, zstd.ErrUnknownDictionary), errors.Is(err, xz.ErrOptions), errors.Is(err, xz.ErrUnsupportedCheck):
		return errUnsupported
	}
	return fmt.Errorf("the compressed file is damaged: %w: copy or write it again", err)
}
