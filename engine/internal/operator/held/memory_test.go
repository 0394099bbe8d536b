package held_test

import (
	"testing"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/optest"
)

func TestSkippedFieldsTakeNoMemory(t *testing.T) {
	type record struct {
		ID      int32
		Scratch [900]byte `fletch:"-"`
	}
	const rows = 1000
	optest.OnCoroutine(t, func(task *exec.Task) error {
		src := optest.NewSource(optest.Arriving(task), optest.CodecOf[record](), make([]record, rows), rows)
		records := held.New(task, optest.TypeFor[record](), held.Order{})
		if err := exec.PullBatches(task, src, records.Add); err != nil {
			return err
		}
		if bytes := records.LastBytes(); bytes > 10*rows {
			t.Errorf("%d records of four bytes take %d bytes", rows, bytes)
		}
		records.Release(records.Batches())
		return nil
	})
}
