package stored

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// authorVariable is a text that the job's functions put into their results. The engine can't see it, so it shows which
// results were stored by the release, and which were computed again.
const authorVariable = "STORED_AUTHOR"

const (
	byRelease = "release"
	byToday   = "today"
)

func author() string { return os.Getenv(authorVariable) }

// by sets the author. It also sets a local time zone, so that a time that comes back in that zone shows.
func (c command) by(author string) command { return c.with(authorVariable+"="+author, "TZ=Asia/Tokyo") }

// The jobs make their times in these zones.
var (
	east = time.FixedZone("east", 5*3600+1800)
	west = time.FixedZone("west", -8*3600)
)

// instant returns the nth time of the jobs. They are a century apart, to cover both ends of UnixNano's range.
func instant(n int64) time.Time {
	return time.Date(1620+100*int(n), time.January, 1, 23, 30, 0, int(n), time.UTC)
}

// visit has times in each kind of field.
type visit struct {
	At, Never time.Time
	Stay      stay
	Pings     []time.Time
	Seen      map[string]time.Time
	Paid      engine.Optional[time.Time]
	Author    string
}

type stay struct {
	From     time.Time
	To, Next *time.Time
}

func newVisit(n int64, zone *time.Location, author string) visit {
	at := instant(n).In(zone)
	to := at.Add(time.Hour)
	return visit{
		At:     at,
		Stay:   stay{From: at.Add(-time.Hour), To: &to},
		Pings:  []time.Time{at.Add(time.Second), at.Add(time.Minute)},
		Seen:   map[string]time.Time{"door": at.Add(time.Millisecond)},
		Paid:   engine.Some(at.Add(24 * time.Hour)),
		Author: author,
	}
}

// String shows each time with its offset from UTC.
func (v visit) String() string {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// readLines returns the sorted lines of a directory.
func readLines(t *testing.T, dir string) []string {
	t.Helper()
	lines, err := local.Collect(t.Context(), textio.Read(engine.NewJob("check"), dir))
	must(t, err)
	slices.Sort(lines)
	return lines
}

func wantLines(t *testing.T, have, want []string) {
	t.Helper()
	if slices.Sort(want); !slices.Equal(have, want) {
		t.Fatalf("the output has\n%s\nwant\n%s", strings.Join(have, "\n"), strings.Join(want, "\n"))
	}
}
