package engine_test

import (
	"testing"
	"testing/synctest"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

func TestMaxAgeOfSavedResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		saved, start := t.TempDir(), time.Now()
		for i, c := range []struct {
			now, submitted, maxAge time.Duration // the first two since the start
			calls                  int
		}{
			{0, 0, time.Hour, 10},
			{time.Hour, time.Hour, time.Hour, 0},
			{5 * time.Hour, time.Hour, time.Hour, 0}, // a resumed run
			{5 * time.Hour, 5 * time.Hour, 0, 0},
			{5 * time.Hour, 5 * time.Hour, time.Hour, 10},
			{6 * time.Hour, 6 * time.Hour, time.Hour, 0}, // the old results are still there, too
		} {
			pause(t.Context(), time.Until(start.Add(c.now)))
			job, s := engine.NewJob("ages"), new(service)
			results, _ := engine.Call(engine.Range(job, 0, 10), s.call, options{Name: "text", Saved: saved, MaxAge: c.maxAge, Tasks: 2})
			textio.Write(results, t.TempDir()+"/out")
			job, err := job.At(start.Add(c.submitted))
			if err == nil {
				_, err = local.Run(t.Context(), job, local.Config{})
			}
			if err != nil || len(s.began) != c.calls {
				t.Errorf("run %d has made %d calls, want %d: %v", i, len(s.began), c.calls, err)
			}
		}
	})
}
