package gs

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"net/url"
	"strings"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/retry"
	"fletch/internal/base/files/object/transport"
)

// Get implements object.Client.
func (c *client) Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	if length == 0 {
		return http.NoBody, nil // no range says this
	}
	r := request{method: http.MethodGet, path: c.objects() + "/" + escape(key), query: url.Values{"alt": {"media"}}, header: map[string]string{
		"Range": fmt.Sprintf("bytes=%d-%d", offset, offset+length-1),
		// Without this, the store uncompresses objects that are marked as gzip, and ignores the range.
		"Accept-Encoding": "gzip",
	}, key: key, right: mayRead, absent: object.ErrNotFound}
	if version != "" {
		r.query.Set("ifGenerationMatch", version)
	}
	var answer *http.Response
	err := retry.Do(ctx, "gs://"+c.bucket, func(ctx context.Context) (err error) {
		answer, err = c.send(ctx, r) //nolint:bodyclose // the caller closes it
		return err
	})
	if e, ok := errors.AsType[*apiError](err); ok && e.status == http.StatusRequestedRangeNotSatisfiable {
		return http.NoBody, nil // the object ends before the offset
	}
	if err != nil {
		return nil, c.explain(r, err)
	}
	// A cache between here and the store may not know conditions.
	if is := answer.Header.Get("X-Goog-Generation"); version != "" && is != "" && is != version {
		return nil, errors.Join(fmt.Errorf("gs://%s/%s: %w", c.bucket, key, object.ErrChanged), answer.Body.Close())
	}
	if answer.StatusCode != http.StatusPartialContent && (offset > 0 || answer.ContentLength < 0 || answer.ContentLength > length) {
		return nil, errors.Join(fmt.Errorf("gs://%s/%s: the store sends other bytes than the range that it was asked for", c.bucket, key), answer.Body.Close())
	}
	if sum := checksum(answer.Header); sum != "" && offset == 0 && answer.ContentLength == transport.FileSize(answer) {
		return &whole{answer.Body, sum, 0}, nil
	}
	return answer.Body, nil
}

// checksum returns the checksum of an object as its header has it, if it does.
func checksum(h http.Header) string {
	for _, line := range h.Values("X-Goog-Hash") {
		for one := range strings.SplitSeq(line, ",") {
			if sum, ok := strings.CutPrefix(strings.TrimSpace(one), "crc32c="); ok {
				return sum
			}
		}
	}
	return ""
}

// whole is the content of an object whose checksum is known.
type whole struct {
	io.ReadCloser
	want string
	sum  uint32
}

func (w *whole) Read(p []byte) (int, error) {
	n, err := w.ReadCloser.Read(p)
	w.sum = crc32.Update(w.sum, castagnoli, p[:n])
	if err == io.EOF && encode(w.sum) != w.want {
		return n, fmt.Errorf("%w: their checksum is %s, not %s", object.ErrDamaged, encode(w.sum), w.want)
	}
	return n, err
}
