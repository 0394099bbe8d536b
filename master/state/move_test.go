package state

import (
	"testing"

	"fletch/fault"
)

// TestStaleMove checks that a move that was overtaken in the log does not make its receiver the holder.
func TestStaleMove(t *testing.T) {
	for name, overtake := range map[string]func(*driver, Move) (fenced bool){
		"the output has moved elsewhere": func(d *driver, c Move) bool {
			c.To = d.register("w3")
			d.apply(c)
			return false
		},
		"another attempt has replaced the output": func(d *driver, c Move) bool {
			d.apply(Fail{Attempt: d.attempt(1, 0), Class: fault.FetchFailed, Lost: c.Attempts})
			d.commit(0, 0)
			return false
		},
		"the receiver is lost": func(d *driver, c Move) bool {
			d.apply(Lose{Worker: c.To.Worker, Epoch: c.To.Epoch})
			return true
		},
	} {
		t.Run(name, func(t *testing.T) {
			g, splits := parseGraph(t, "read 1\nshuffle 1 0\nwrite 1")
			d := drive(t, g, splits)
			move := Move{Job: "a", Attempts: []AttemptID{d.commit(0, 0)}, From: d.worker, To: d.register("w2")}
			fenced := overtake(d, move)
			want := d.job().Stages[0].Task(0).Holder
			if _, err := d.machine.Apply(move); (err != nil) != fenced || fenced && fault.ClassOf(err) != fault.Fenced {
				t.Errorf("the move returns %v", err)
			}
			if got := d.job().Stages[0].Task(0).Holder; got != want || got == move.To {
				t.Errorf("the holder is %v, and was %v before the move", got, want)
			}
		})
	}
}
