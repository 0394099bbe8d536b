package connectortest

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type failure string

// expectFailure runs a conformance test, which must fail first at a rule, with a message that contains a text. The empty rule means success.
//
// All tries but those with real jobs have the clock of package synctest. So calls with a latency always overlap, and a hanging call costs no time.
func expectFailure(t *testing.T, rule, text string, test func(runner)) {
	var failed string
	var message failure
	test(func(name string, try func(*check)) bool {
		body := func(t *testing.T) {
			defer func() {
				switch r := recover().(type) {
				case nil:
				case failure:
					failed, message = name, r
				default:
					panic(r)
				}
			}()
			try(&check{t: t, fatal: func(args ...any) { panic(failure(fmt.Sprint(args...))) }})
		}
		if strings.HasPrefix(name, "real ") {
			body(t)
		} else {
			synctest.Test(t, body)
		}
		return failed == ""
	})
	if failed != rule || !strings.Contains(string(message), text) {
		t.Errorf("the rule %q has failed with:\n%s\nwant the rule %q, with %q", failed, message, rule, text)
	}
}

// latency lets the other goroutines of a try run until they wait.
func latency() { time.Sleep(time.Millisecond) }

func TestRecordsAreComparedAsEncoded(t *testing.T) {
	type event struct {
		At   time.Time
		Tags []string
		Seen map[string]*int
	}
	now, one, two := time.Now(), 1, 2
	a := event{At: now.In(time.FixedZone("east", 3600)), Seen: map[string]*int{"a": &one, "b": nil}}
	if b := (event{now.UTC(), nil, map[string]*int{"b": nil, "a": new(1)}}); textOf(a) != textOf(b) {
		t.Errorf("%s differs from %s", textOf(a), textOf(b))
	}
	if b := (event{At: now, Seen: map[string]*int{"a": &two, "b": nil}}); textOf(a) == textOf(b) {
		t.Errorf("different records are both %s", textOf(a))
	}
}
