package schedule

import (
	"fmt"
	"testing"
	"time"

	"fletch/master/state"
)

// BenchmarkTurn runs a job of 100,000 tasks on 1,000 workers with 8 slots, all of them full. Attempts commit, and a
// decision fills their slots. It measures only the scheduler, not the state.
func BenchmarkTurn(b *testing.B) {
	const tasks, workers, slots = 100_000, 1000, 8
	for _, ended := range []int{1, 50, 500} {
		b.Run(fmt.Sprint("ended=", ended), func(b *testing.B) {
			b.ReportAllocs()
			var m *state.Machine
			var scheduler *Scheduler
			var running []state.AttemptID
			assign := func() int {
				d := scheduler.Assign(m.Active(), Args{Term: 1, Next: uint64(len(running))})
				for _, s := range d.Starts {
					running = append(running, s.Attempt)
				}
				return len(d.Starts)
			}
			committed := tasks
			for b.Loop() {
				b.StopTimer()
				if committed+slots*workers+ended > tasks {
					m, scheduler, running, committed = state.New(), New(), nil, 0
					addJob(b, m, "a", tasks, 16)
					for w := range workers {
						scheduler.Put(Worker{ID: fmt.Sprint("w", w), Slots: slots})
					}
					if n := assign(); n != workers*slots {
						b.Fatalf("%d starts", n)
					}
				}
				for _, id := range running[committed : committed+ended] {
					commit(b, m, id, time.Time{})
				}
				b.StartTimer()
				for _, id := range running[committed : committed+ended] {
					scheduler.End(id)
				}
				if n := assign(); n != ended {
					b.Fatalf("%d starts", n)
				}
				committed += ended
			}
		})
	}
}

// BenchmarkAssign decides without a scheduler in the middle of the same job.
func BenchmarkAssign(b *testing.B) {
	const tasks, n, slots = 100_000, 1000, 8
	m := state.New()
	addJob(b, m, "a", tasks, 16)
	workers := make([]Worker, n)
	for i := range workers {
		workers[i] = Worker{ID: fmt.Sprint("w", i), Slots: slots}
		for s := range slots {
			workers[i].Running = append(workers[i].Running, state.AttemptID{Job: "a", Task: i*slots + s, Term: 1, Number: uint64(i*slots + s)})
		}
	}
	workers[0].Slots++
	b.ReportAllocs()
	for b.Loop() {
		if d := Assign(m.Active(), workers, Args{Term: 1, Next: tasks}); len(d.Starts) != 1 {
			b.Fatalf("%d starts", len(d.Starts))
		}
	}
}
