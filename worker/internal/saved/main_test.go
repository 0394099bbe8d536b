package saved

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"math"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"go.uber.org/goleak"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
)

// buckets has the *objecttest.Memory of each bucket of the scheme bucket.
var buckets sync.Map

func TestMain(m *testing.M) {
	object.Register("bucket", func(_ context.Context, bucket string, _ url.Values) (object.Client, error) {
		client, _ := buckets.Load(bucket)
		return client.(object.Client), nil
	}, "endpoint")
	goleak.VerifyTestMain(m)
}

// newBucket returns an empty bucket, and a root in it.
func newBucket() (*objecttest.Memory, string) {
	m := new(objecttest.Memory)
	name := fmt.Sprintf("b%p", m)
	buckets.Store(name, m)
	return m, "bucket://" + name + "/root?endpoint=none"
}

// onBoth runs a test on a directory and on a bucket.
func onBoth(t *testing.T, test func(t *testing.T, root string)) {
	t.Run("directory", func(t *testing.T) { test(t, t.TempDir()) })
	t.Run("bucket", func(t *testing.T) {
		_, root := newBucket()
		test(t, root)
	})
}

type result[U any] struct {
	Key     string    `fletch:"key"`
	Time    time.Time `fletch:"time"`
	Request int64     `fletch:"request"`
	Result  U         `fletch:"result"`
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func keyOf(request int) string {
	sum := sha256.Sum256(fmt.Append(nil, request))
	return hex.EncodeToString(sum[:16])
}

// recordOf returns the results of the requests from, from+1, ...
func recordOf[U any](from int, answers ...U) arrow.Record {
	var rows []result[U]
	for i, answer := range answers {
		rows = append(rows, result[U]{keyOf(from + i), time.Unix(1_800_000_000, 5).UTC(), int64(from + i), answer})
	}
	return batchOf(rows...)
}

func batchOf[U any](rows ...result[U]) arrow.Record {
	b := must(batch.CodecOf[result[U]]()).NewBuilder(memory.NewGoAllocator())
	if err := b.Append(rows); err != nil {
		panic(err)
	}
	return b.Record()
}

func configOf[U any](t testing.TB, root string) exec.SavedSpec {
	return exec.SavedSpec{
		Root: root, Name: "fetch", Version: "1", Schema: must(batch.CodecOf[result[U]]()).Schema(), Last: math.MaxUint64,
		Warn: func(text string) { t.Errorf("warning: %s", text) },
	}
}

// open opens results that are strings.
func open(t testing.TB, root string) *Store {
	t.Helper()
	s, err := Open(t.Context(), configOf[string](t, root))
	check(t, err)
	return s
}

// saveEach saves the requests from from to before to, one at a time.
func saveEach(t testing.TB, s *Store, from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		check(t, s.Save(t.Context(), recordOf(i, "answer")))
	}
}

func all(_, _ uint64) bool { return true }

// drain returns the rest of a Reader's rows, by request, and closes it.
func drain[U any](r exec.SavedReader) (rows []result[U], err error) {
	defer r.Close()
	d := must(batch.CodecOf[result[U]]()).NewDecoder()
	for {
		rec, err := r.Next()
		if err == io.EOF {
			slices.SortFunc(rows, func(a, b result[U]) int { return int(a.Request - b.Request) })
			return rows, nil
		}
		if err == nil {
			err = d.Reset(rec)
		}
		if err != nil {
			return nil, err
		}
		more := make([]result[U], d.Len())
		d.Read(more, 0)
		rows = append(rows, more...)
	}
}

// requests returns the requests of all results that are strings, in order and with repetitions.
func requests(t testing.TB, s *Store) (found []int) {
	t.Helper()
	rows, err := drain[string](s.Read(t.Context(), all))
	check(t, err)
	for _, row := range rows {
		found = append(found, int(row.Request))
	}
	return found
}

func upTo(n int) (numbers []int) {
	for i := range n {
		numbers = append(numbers, i)
	}
	return numbers
}

// files returns the names of all files in the directory, in order, except for the markers that Open writes.
func files(t testing.TB, s *Store) (names []string) {
	t.Helper()
	for file, err := range s.folder.List(t.Context(), "", func(name string) bool { return !strings.HasPrefix(name, "."+keepMarker) }) {
		check(t, err)
		names = append(names, file.Name)
	}
	slices.Sort(names)
	return names
}
