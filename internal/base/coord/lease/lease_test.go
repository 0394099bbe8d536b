package lease

import (
	"context"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestExpires(t *testing.T) {
	for name, c := range map[string]struct {
		renewed, released time.Duration // zero: never
		expires           bool
		after             time.Duration
	}{
		"abandoned":                {expires: true, after: time.Minute},
		"renewed":                  {renewed: 10 * time.Second, after: 10 * time.Second},
		"renewed at the last time": {renewed: time.Minute, after: time.Minute},
		"released":                 {released: 5 * time.Second, after: 5 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			seen, began := New(time.Minute, ThisProcess()), time.Now()
			expires, err := Expires(t.Context(), seen, func(context.Context) (Lease, error) {
				switch since := time.Since(began); {
				case c.renewed > 0 && since >= c.renewed:
					return New(time.Minute, seen.Process), nil
				case c.released > 0 && since >= c.released:
					return Lease{}, nil
				}
				return seen, nil
			})
			if err != nil || expires != c.expires || time.Since(began) != c.after {
				t.Errorf("%s: %v after %v: %v", name, expires, time.Since(began), err)
			}
		})
	}
}

func TestLeaseOfAnEndedProcess(t *testing.T) {
	child := exec.CommandContext(t.Context(), "true")
	if err := child.Run(); err != nil {
		t.Fatal(err)
	}
	fields := strings.Fields(ThisProcess())
	fields[0] = strconv.Itoa(child.Process.Pid)
	for where, want := range map[string]time.Duration{fields[2]: 0, "another-machine": time.Minute} {
		fields[2] = where
		synctest.Test(t, func(t *testing.T) {
			seen, began := New(time.Minute, strings.Join(fields, " ")), time.Now()
			expires, err := Expires(t.Context(), seen, func(context.Context) (Lease, error) { return seen, nil })
			if err != nil || !expires || time.Since(began) != want {
				t.Errorf("on %s: %v after %v: %v", where, expires, time.Since(began), err)
			}
		})
	}
}
