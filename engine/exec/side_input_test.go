package exec_test

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/fault"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/budget"
)

func TestReadSideInput(t *testing.T) {
	codec, err := batch.CodecOf[string]()
	if err != nil {
		t.Fatal(err)
	}
	lost := fault.WithClass(fault.FetchFailed, errors.New("lost"))
	for _, test := range []struct {
		name       string
		shareBytes int64
		end        error
		class      fault.Class
		want       string // in the error
	}{
		{"all", 1 << 20, io.EOF, 0, ""},
		{"too large", 100, io.EOF, fault.User, "needed at once"},
		{"lost", 1 << 20, lost, fault.FetchFailed, "lost"},
	} {
		t.Run(test.name, func(t *testing.T) {
			checked := memory.NewCheckedAllocator(memory.NewGoAllocator())
			defer checked.AssertSize(t, 0)
			opened, closed := 0, 0
			task := &exec.Task{Memory: checked}
			task.SideInput = func(exchange, _, _ int) (exec.Source, error) {
				if opened++; exchange != 7 {
					t.Errorf("exchange %d is opened", exchange)
				}
				b := codec.NewBuilder(checked)
				defer b.Release()
				var records []arrow.Record
				for _, rows := range [][]string{{"a", "b"}, {strings.Repeat("c", 100)}, {}} {
					if err := b.Append(rows); err != nil {
						return nil, err
					}
					records = append(records, b.Record())
				}
				return optest.EndingWith(records, test.end, &closed), nil
			}
			err := optest.RunOnCoroutine(t, task, test.shareBytes, func(task *exec.Task) error {
				defer func() { task.Share.Give(task.Share.Used()) }() // as the end of the attempt does
				for range 2 {
					if got := optest.ReadSideInput(task, 7, codec); !slices.Equal(got, []string{"a", "b", strings.Repeat("c", 100)}) {
						t.Errorf("got %q", got)
					}
				}
				if task.Share.Used() < 100 {
					t.Errorf("the side input takes %d bytes", task.Share.Used())
				}
				return nil
			})
			if test.want == "" && err != nil || test.want != "" && (err == nil || fault.ClassOf(err) != test.class || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("%v of class %v, want %q", err, fault.ClassOf(err), test.want)
			}
			if opened != 1 || closed != 1 {
				t.Errorf("opened %d times, closed %d times", opened, closed)
			}
			var tooLarge *budget.TooLargeError
			if errors.As(err, &tooLarge) != (test.name == "too large") {
				t.Errorf("%v", err)
			}
		})
	}
}

// aggregate.TestListsAreCounted checks that lists in side inputs are counted with the size of their Go values.
func TestListsAreCounted(t *testing.T) {
	const n, elements, least = 6000, 20, 6000 * 20 * 16
	in := optest.Lists(n, elements)
	optest.OnCoroutine(t, func(task *exec.Task) error {
		codec := optest.CodecOf[batch.KV[int64, []string]]()
		task.SideInput = func(_, _, _ int) (exec.Source, error) {
			return optest.NewSource(memory.NewGoAllocator(), codec, in, 1000), nil
		}
		all := optest.ReadSideInput(task, 0, codec)
		defer task.Share.Give(task.SideBytes())
		if used := task.Share.Used(); used < least || used > 2*least || len(all) != n {
			t.Errorf("a side input of %d records and %d bytes is counted as %d", len(all), least, used)
		}
		return nil
	})
}
