package lookup_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/engine/internal/operator/lookup"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	_ "fletch/test/seed" // seeds rapid
)

// TestConcurrentReaders is for the race detector. The task's own goroutine opens the table together with others, and
// goes on while they search.
func TestConcurrentReaders(t *testing.T) {
	type pair = batch.KV[[]string, []int]
	var pairs []pair
	for i := range 1000 {
		pairs = append(pairs, pair{Key: []string{fmt.Sprint(i)}, Value: []int{i}})
	}
	for range 20 {
		task := &exec.Task{Shared: new(exec.State), Sides: new(exec.SideTables)} // the table outlasts the task
		err := optest.RunOnCoroutine(t, task, 1<<30, func(task *exec.Task) error {
			task.SideInput = func(_, _, _ int) (exec.Source, error) {
				return optest.NewSource(memory.NewGoAllocator(), optest.CodecOf[pair](), pairs, 100), nil
			}
			task.SideInputFor = func(*coro.Coroutine) func(_, _, _ int) (exec.Source, error) { return task.SideInput }
			reader := &lookup.NewReaders(task, 0, []*lookup.Operator{{Pairs: optest.TypeFor[pair]()}})[0]
			op := new(exec.Operator)
			findAll := func() {
				for _, p := range pairs {
					s := reader.Table().NewSearch()
					*(*[]string)(s.Key) = p.Key
					if found := (*[]int)(s.Find()); found == nil || !slices.Equal(*found, p.Value) {
						t.Errorf("the value of %v is %v", p.Key, found)
					}
					s.Close()
					task.Count(op, p.Key[0][:1], 1)
				}
			}
			var wg sync.WaitGroup
			for range 4 {
				wg.Go(findAll)
			}
			findAll()
			task.Advance()
			wg.Wait()
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}
