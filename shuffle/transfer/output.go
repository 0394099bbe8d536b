package transfer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"time"

	"fletch/shuffle"
)

// output answers with the whole file of an output.
func (h *Handler) output(w http.ResponseWriter, r *http.Request) {
	attempt := r.PathValue("attempt")
	f := h.registry.file(r.PathValue("job"), attempt)
	size, err := sizeOf(f)
	if err != nil {
		answer(w, http.StatusNotFound, refusal{Attempts: []string{attempt}, Reason: err.Error()})
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Length", strconv.FormatInt(size, 10))
	out := sender{w: w, control: http.NewResponseController(w)}
	if err := out.long(f, shuffle.Section{Length: size}); err != nil {
		panic(http.ErrAbortHandler) // the receiver sees a transfer that breaks off
	}
	h.sent.Add(size)
}

func sizeOf(f *shuffle.File) (int64, error) {
	if f == nil {
		return 0, errors.New("it has no output here")
	}
	open, err := f.Open()
	if err != nil {
		return 0, err
	}
	defer open.Close()
	return open.Seek(0, io.SeekEnd)
}

// stallTime is how long a copy may get no byte. It is short, because another receiver has to fit into the same notice.
const stallTime = 5 * time.Second

var errStalled = errors.New("the transfer has stalled")

// Copy makes a new file at path with a whole output of another worker, and verifies it. The error is a *shuffle.GoneError if the output is
// missing or damaged. After an error, the caller removes the file.
func (c *Client) Copy(ctx context.Context, worker, attempt, path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(c.download(ctx, worker, attempt, f), f.Close()); err != nil {
		return err
	}
	if err := shuffle.FileAt(attempt, path).Verify(ctx); err != nil {
		return &shuffle.GoneError{Attempts: []string{attempt}, Reason: err.Error()}
	}
	return nil
}

func (c *Client) download(ctx context.Context, worker, attempt string, to io.Writer) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(stallTime, func() { cancel(errStalled) })
	defer stalled.Stop()
	response, err := c.get(ctx, fmt.Sprintf("http://%s/v1/jobs/%s/shuffle/outputs/%s", worker, url.PathEscape(c.job), url.PathEscape(attempt)), false)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK || response.ContentLength < 0 {
		return responseError(response)
	}
	defer response.Body.Close()
	c.fetched.Add(response.ContentLength)
	for buffer := make([]byte, 1<<20); ; {
		stalled.Reset(stallTime)
		n, err := response.Body.Read(buffer)
		stalled.Stop() // this machine's disk may be busy
		if _, err := to.Write(buffer[:n]); err != nil {
			return err
		}
		if err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
	}
}
