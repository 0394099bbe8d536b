package connectortest

import (
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"fletch/connector"
	"fletch/engine"
)

// store is a destination in memory, whose sink appends or replaces. The sink is correct apart from its bug.
type store struct {
	bug      string
	replaces bool

	mu      sync.Mutex
	rows    []int
	staged  map[string]map[string][]int // by id and attempt
	ended   map[string]bool             // the markers
	scratch map[string]bool             // what Begin or Write holds for a moment, by id
}

// client is one process of a store's sink.
type client struct {
	*store
	begun  bool
	buffer []int
	done   bool
}

// request does something atomically, like a request to a database.
func (s *store) request(ctx context.Context, f func()) error {
	if latency(); ctx.Err() != nil {
		return context.Canceled
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
	return nil
}

func (s *store) sink(job *engine.Job) connector.Sink[int, string] {
	c := &client{store: s}
	resource := engine.NewResource(job, func(context.Context) (*client, error) { return c, nil })
	sink := connector.Sink[int, string]{Name: "a store", Begin: c.begin, Commit: c.commit, Cleanup: c.cleanup}
	sink.Write = func(ctx context.Context, id, attempt string, records iter.Seq[int]) (string, error) {
		c, err := resource.Get(ctx)
		if err != nil {
			return "", err
		}
		return c.write(ctx, c.key(id), attempt, records)
	}
	if s.bug == "has no Commit" {
		sink.Commit = nil
	}
	return sink
}

func (c *client) key(id string) string {
	if c.bug == "shortens the id" {
		return id[:min(len(id), 63)]
	}
	return id
}

func (c *client) begin(ctx context.Context, id string) (err error) {
	id, c.begun = c.key(id), true
	if c.bug == "hangs" {
		<-ctx.Done()
		return ctx.Err()
	}
	var exists bool
	if err := c.request(ctx, func() {
		exists = c.staged[id] != nil || c.scratch[id] && c.bug == "does not complete Begin"
		c.scratch[id] = !exists
	}); err != nil {
		return err
	}
	return errors.Join(c.request(ctx, func() {
		switch delete(c.scratch, id); {
		case c.bug == "creates twice" && !exists && c.staged[id] != nil:
			err = connector.Permanent(errors.New("it exists"))
		case c.bug == "empties the staging", c.staged[id] == nil && !exists:
			c.staged[id] = map[string][]int{}
		}
		if c.bug == "truncates in Begin" {
			c.rows = nil
		}
	}), err)
}

func (c *client) write(ctx context.Context, id, attempt string, records iter.Seq[int]) (_ string, err error) {
	var rows []int
	switch c.bug {
	case "keeps state in a variable":
		if !c.begun {
			return "", errors.New("not begun")
		}
	case "reads one record":
		for range records {
			return attempt, nil
		}
	case "has a large receipt":
		attempt += strings.Repeat(" ", 5000)
	case "leaves a partial attempt":
		c.request(ctx, func() { c.scratch[attempt] = true })
	}
	if rows = slices.Collect(records); c.bug == "shares a buffer" {
		c.request(ctx, func() { c.buffer = rows })
	}
	if c.bug == "does not check an empty receipt" && len(rows) == 0 {
		attempt += " empty"
	}
	return attempt, errors.Join(c.request(ctx, func() {
		switch delete(c.scratch, attempt); {
		case c.bug == "writes directly", c.bug == "writes directly if late" && c.staged[id] == nil:
			c.rows = append(c.rows, rows...)
		case c.staged[id] == nil:
			err = errors.New("no staging")
		case c.bug == "shares a buffer":
			c.staged[id][attempt] = c.buffer
		default:
			c.staged[id][attempt] = rows
			if c.bug == "stages nothing for no records" && len(rows) == 0 {
				delete(c.staged[id], attempt)
			}
		}
	}), err)
}

func (c *client) commit(ctx context.Context, id string, receipts []string) error {
	marker, id := id, c.key(id)
	complete := func() bool {
		return !slices.ContainsFunc(receipts, func(attempt string) bool { _, ok := c.staged[id][attempt]; return !ok })
	}
	var ended, staged bool
	if err := c.request(ctx, func() { ended, staged = c.ended[marker], complete() }); err != nil {
		return err
	}
	latency() // a Cleanup that has started at the first request comes before the second
	var rest []int
	err := c.request(ctx, func() {
		switch c.bug {
		case "has no marker":
			ended = c.done
		case "checks the marker early":
		default:
			ended = c.ended[marker]
		}
		switch c.bug {
		case "trusts its first look":
		case "does not check the receipts":
			staged = true
		case "relies on a lasting marker":
			staged = c.staged[id] != nil
		case "does not check an empty receipt":
			staged = complete() || strings.HasSuffix(receipts[0], " empty")
		default:
			staged = complete()
		}
		if ended || !staged {
			return
		}
		if c.bug == "commits all attempts" {
			receipts = slices.Collect(maps.Keys(c.staged[id]))
		}
		if c.ended[marker], c.done = true, true; c.replaces {
			c.rows = nil
		}
		for i, attempt := range receipts {
			if c.bug == "commits in two steps" && i > 0 {
				rest = append(rest, c.staged[id][attempt]...)
			} else {
				c.rows = append(c.rows, c.staged[id][attempt]...)
			}
		}
		if c.bug == "trusts its first look" && c.staged[id] == nil {
			c.rows = append(c.rows, 0)
		}
	})
	if err == nil && !ended && !staged {
		err = errors.New("the records are not staged")
	}
	if err != nil {
		return err
	}
	if err = c.request(ctx, func() { c.rows = append(c.rows, rest...) }); c.bug == "calls a lost reply permanent" {
		return connector.Permanent(err)
	}
	return err
}

func (c *client) cleanup(ctx context.Context, id string) (err error) {
	marker, id := id, c.key(id)
	var skip bool
	if err := c.request(ctx, func() {
		switch c.bug {
		case "needs Begin":
			if c.staged[id] == nil && !c.ended[marker] {
				err = errors.New("no staging")
			}
		case "cleans only after Commit":
			skip = !c.ended[marker]
		case "marks Cleanup as done first":
			skip, c.ended["clean "+id] = c.ended["clean "+id], true
		case "removes committed records":
			c.rows = nil
		}
		if c.bug == "trusts its first look" {
			delete(c.staged, id)
		}
	}); err != nil || skip {
		return err
	}
	return errors.Join(c.request(ctx, func() {
		if delete(c.staged, id); c.bug != "leaves a partial Begin" {
			delete(c.scratch, id)
		}
		if c.bug != "relies on a lasting marker" {
			delete(c.ended, marker)
		}
	}), err)
}

func storeWith(bug string, replaces bool) func(*testing.T) Sink[int, string] {
	return func(*testing.T) Sink[int, string] {
		s := &store{bug: bug, replaces: replaces, staged: map[string]map[string][]int{}, ended: map[string]bool{}, scratch: map[string]bool{}}
		return Sink[int, string]{
			New:     s.sink,
			Records: []int{1, 2, 3, 4, 5, 6},
			Visible: func() ([]int, error) { return s.rows, nil },
			Staged: func() ([]string, error) {
				return slices.AppendSeq(slices.Collect(maps.Keys(s.staged)), maps.Keys(s.scratch)), nil
			},
		}
	}
}

func TestCorrectSinks(t *testing.T) {
	t.Run("append", func(t *testing.T) { TestSink(t, storeWith("", false)) })
	t.Run("replace", func(t *testing.T) { TestSink(t, storeWith("", true)) })
}

func TestBrokenSinks(t *testing.T) {
	broken := map[string]bool{}
	for _, c := range []struct {
		bug        string
		replaces   bool
		rule, text string
	}{
		{"has no Commit", false, "one process", "needs the functions Write and Commit"},
		{"hangs", false, "one process", "Begin has not returned within 1m0s"},
		{"writes directly", false, "one process", "Begin or Write has changed the visible records: 4 unexpected"},
		{"reads one record", false, "one process", "1 records unread"},
		{"removes committed records", false, "one process", "Cleanup has changed the visible records: 4 missing"},
		{"keeps state in a variable", false, "many processes", "not in variables"},
		{"commits all attempts", false, "losers", "wrong after Commit: 6 unexpected"},
		{"shares a buffer", false, "concurrent attempts", "wrong after Commit"},
		{"creates twice", false, "repeated Begin", "a concurrent Begin has failed"},
		{"empties the staging", false, "repeated Begin", "Commit has failed"},
		{"has no marker", false, "repeated Commit", "a Commit in another process has changed"},
		{"has no marker", true, "repeated Commit", "a Commit after that of a later job has changed"},
		{"checks the marker early", false, "concurrent Commit", "wrong after concurrent calls of Commit"},
		{"stages nothing for no records", false, "no records", "Commit has failed"},
		{"truncates in Begin", true, "failed job", "Begin or Write has changed"},
		{"cleans only after Commit", false, "failed job", "Cleanup has left something staged"},
		{"needs Begin", false, "repeated Cleanup", "Cleanup has failed"},
		{"shortens the id", false, "two jobs", "Commit of the second job has failed"},
		{"does not complete Begin", false, "crash in Begin", "Write has failed"},
		{"leaves a partial Begin", false, "crash in Begin of a failed job", "Cleanup has left something staged"},
		{"leaves a partial attempt", false, "crash in Write", "Cleanup has left something staged"},
		{"commits in two steps", false, "crash in Commit", "wrong after an interrupted Commit: 2 missing"},
		{"calls a lost reply permanent", false, "crash in Commit", "wrong after Commit has returned a Permanent error"},
		{"marks Cleanup as done first", false, "crash in Cleanup", "Cleanup has left something staged"},
		{"does not check the receipts", true, "stale calls after success", "a stale Commit has changed"},
		{"writes directly if late", false, "stale calls after success", "a stale Write has changed"},
		{"relies on a lasting marker", true, "stale calls after failure", "a stale Commit after a stale Begin has changed"},
		{"does not check an empty receipt", true, "stale calls without records", "a stale Commit has changed"},
		{"trusts its first look", false, "Commit during Cleanup", "wrong after Commit and Cleanup have overlapped"},
		{"has a large receipt", false, "real job", "the limit is 4096"},
	} {
		broken[c.rule] = true
		t.Run(c.bug, func(t *testing.T) {
			expectFailure(t, c.rule, c.text, func(run runner) { testSink(run, storeWith(c.bug, c.replaces)) })
		})
	}
	for _, r := range sinkRules[int, string]() {
		if !broken[r.name] {
			t.Errorf("no sink breaks the rule %q", r.name)
		}
	}
}
