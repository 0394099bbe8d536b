package executor

import (
	"strings"
	"testing"

	"fletch/engine"
	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
)

func waitsHere(g *gate) { g.entered <- struct{}{}; <-g.leave }

func spinsHere(g *gate) {
	for g.entered <- struct{}{}; ; {
		select {
		case <-g.leave:
			return
		default:
		}
	}
}

// TestStack asks for the stacks of an attempt that is parked and of one that computes. Both continue afterwards.
func TestStack(t *testing.T) {
	for _, profile := range []bool{false, true} {
		g := newGate()
		w, declare := mapped(t, 2, func(task *engine.Task, v int64) error {
			if v == 0 {
				return task.Do(func() error { waitsHere(g); return nil })
			}
			spinsHere(g)
			return nil
		})
		w.splits = []plan.Split{{Count: 1}, {First: 1, Count: 1}}
		a, load := newAgent(t, opens(declare)), w.message()
		load.Profile = profile
		if err := a.load(load); err != nil {
			t.Fatal(err)
		}
		a.startSplits(w)
		<-g.entered
		<-g.entered
		for _, name := range []string{"map-0", "map-1", "map"} {
			a.send(&api.AgentMessage{Message: &api.AgentMessage_Stack{Stack: &api.StackRequest{Attempt: name}}})
			text := next[*api.ExecutorMessage_Stack](a).Stack.GetText()
			if strings.HasPrefix(text, "the task:\n") != (name != "map") || strings.Contains(text, ".waitsHere\n\t") != (name == "map-0") ||
				strings.Contains(text, ".spinsHere\n\t") != (name == "map-1") {
				t.Errorf("the stack of %s, with profile %t:\n%s", name, profile, text)
			}
		}
		close(g.leave)
		a.succeeded(2)
		if err := a.leave(); err != nil {
			t.Error(err)
		}
	}
}

func FuzzStacksOf(f *testing.F) {
	f.Add("goroutine profile: total 2\n2 @ 0x1\n# labels: {\"attempt\":\"a\"}\n#\t0x1\tmain.f+0x2\t\tmain.go:3\n\n")
	f.Fuzz(func(t *testing.T, profile string) {
		if stacksOf(profile, "a") != "" && !strings.Contains(profile, `"attempt":"a"`) {
			t.Error("a stack without the label is shown")
		}
	})
}
