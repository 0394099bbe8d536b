package object_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/files/leases"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// TestInterleavings checks the invariants in publish.go in each state that the processes of a job and the next job can reach. A process
// that dies is one that stalls for ever.
func TestInterleavings(t *testing.T) {
	for _, s := range scenarios() {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, s)
			states, err := explore(w.start.Memory, w.processes, w.check)
			if err != nil {
				t.Error(err)
			}
			t.Log(states, "states")
		})
	}
}

// The roles of processes.
const (
	publishes = "publisher"
	cleanUp   = "clean-up"
	owner     = "owner"   // runs the whole job in one process, and aborts it in the end
	unlucky   = "unlucky" // is an owner, or a publisher beside others, whose write of the manifest fails
	nextJob   = "next"
	keeper    = "keeper"  // is an owner that pins the reservation before it publishes
	yielder   = "yielder" // keeps it without pinning it
	evicts    = "evictor" // has seen the lease expire
	renews    = "renewer"
)

// writer is what a job does to the output.
type writer struct {
	mode       plan.Mode
	quarantine bool
}

func (w writer) String() string {
	return [...]string{plan.Create: "create", plan.Replace: "replace", plan.Append: "append"}[w.mode] + map[bool]string{true: "+quarantine"}[w.quarantine]
}

type scenario struct {
	old       bool // the output exists
	job, next writer
	consumes  bool // the job writes a list of consumed files
	empty     bool // the job has no parts
	redoes    bool // the job replaces the rows of the first run
	spared    bool // a second run has a part and quarantined lines, which stay
	slow      bool // the first process may stall once more
	multipart bool
	hashes    bool     // as in objecttest.Memory
	reversed  bool     // requests that are sent together reach the store in reverse order
	roles     []string // of the processes
}

func (s scenario) String() string {
	return fmt.Sprintf("%s/old=%t,%v,consumes=%t,empty=%t,redoes=%t,spared=%t/"+
		"next=%v/multipart=%t,hashes=%t,slow=%t,reversed=%t",
		strings.Join(s.roles, ","), s.old, s.job, s.consumes, s.empty, s.redoes, s.spared,
		s.next, s.multipart, s.hashes, s.slow, s.reversed)
}

var (
	stalls = flag.Int("stalls", 1, "how often each process of TestInterleavings may stall while others write; -1 explores all interleavings")
	wide   = flag.Bool("wide", false, "let TestInterleavings try each job with all processes, sizes and kinds of versions")
)

var jobs = []scenario{
	{job: writer{plan.Create, false}, next: writer{plan.Create, true}},
	{job: writer{plan.Create, true}, next: writer{plan.Create, true}},
	{job: writer{plan.Create, true}, next: writer{plan.Append, true}},
	{job: writer{plan.Create, true}, next: writer{plan.Replace, false}},
	{job: writer{plan.Replace, true}, next: writer{plan.Replace, true}},
	{job: writer{plan.Append, true}, next: writer{plan.Append, true}},
	{job: writer{plan.Append, false}, next: writer{plan.Append, false}, consumes: true},
	{old: true, job: writer{plan.Replace, false}, next: writer{plan.Append, true}},
	{old: true, job: writer{plan.Replace, true}, next: writer{plan.Append, true}},
	{old: true, job: writer{plan.Replace, true}, next: writer{plan.Replace, false}},
	{old: true, job: writer{plan.Append, false}, next: writer{plan.Replace, true}},
	{old: true, job: writer{plan.Append, true}, next: writer{plan.Append, true}},
	{old: true, job: writer{plan.Append, true}, next: writer{plan.Replace, true}},
	{old: true, job: writer{plan.Append, false}, next: writer{plan.Replace, false}, consumes: true},
	{redoes: true, job: writer{plan.Append, false}, next: writer{plan.Append, true}},
	{redoes: true, spared: true, job: writer{plan.Append, true}, next: writer{plan.Append, true}},
}

func scenarios() (all []scenario) {
	add := func(s scenario, multipart, hashes bool, roles ...string) {
		s.multipart, s.hashes, s.roles = multipart, hashes, roles
		all = append(all, s)
	}
	if *wide {
		for _, s := range jobs {
			for kind := range 8 {
				s.reversed = kind&4 > 0
				for _, roles := range [][]string{{publishes, publishes, cleanUp}, {publishes, cleanUp, cleanUp}, {unlucky, publishes, cleanUp}, {owner, cleanUp}, {unlucky, cleanUp}} {
					add(s, kind&1 > 0, kind&2 > 0, append(roles, nextJob)...)
				}
			}
		}
		return all
	}
	for i, s := range jobs { // three processes at a time
		add(s, false, i%2 == 0, publishes, cleanUp, nextJob)
		s.reversed = true
		add(s, true, i%2 != 0, publishes, cleanUp, nextJob)
		if i%2 == 0 {
			add(s, i%3 == 0, i%4 == 0, owner, cleanUp, nextJob)
		}
	}
	for _, s := range []scenario{jobs[3], jobs[11]} {
		s.reversed = true
		add(s, false, true, publishes, publishes, nextJob)
		add(s, false, true, publishes, publishes, cleanUp)
	}
	add(jobs[15], false, true, publishes, publishes)
	slow := jobs[11] // begins its upload during the clean-up, and completes it after the next job's
	slow.slow = true
	add(slow, true, true, publishes, cleanUp, nextJob)
	add(jobs[1], false, true, unlucky, publishes)
	add(jobs[1], false, true, unlucky, cleanUp)
	for _, s := range []scenario{jobs[0], jobs[10]} {
		add(s, false, true, owner, evicts, nextJob)
		add(s, false, false, keeper, evicts)
		add(s, false, true, yielder, evicts, nextJob)
		add(s, false, true, publishes, renews, cleanUp)
	}
	empty := jobs[10]
	empty.empty = true
	add(empty, false, true, owner, evicts, nextJob)
	return all
}

const nextID = "words-next-0"

// contents is what an output has, or what a job adds.
type contents struct {
	parts      []string
	quarantine string
}

func (w writer) contents(id string) contents {
	if w.quarantine {
		return contents{[]string{id}, "skipped by " + id + "\n"}
	}
	return contents{parts: []string{id}}
}

func (c contents) after(w writer, id string) contents {
	added := w.contents(id)
	if w.mode != plan.Append {
		return added
	}
	return contents{slices.Concat(c.parts, added.parts), c.quarantine + added.quarantine}
}

// world is a scenario with its bucket and its processes.
type world struct {
	scenario
	t         *testing.T
	start     *bucket
	first     contents
	kept      contents // of first, if the job appends
	processes []*process
	views     map[*snapshot]*view
}

func newWorld(t *testing.T, s scenario) *world {
	w := &world{scenario: s, t: t, start: newBucket(), views: map[*snapshot]*view{}}
	loc := w.start.location(s.job.mode)
	if s.consumes {
		j, _ := newIngest(t, s.old)
		var err error
		loc, _, _, err = j.tryList(job)
		must(t, err)
		w.start = j.bucket
	} else if s.redoes {
		loc = w.beginRedo(loc.Path)
	} else if s.old {
		_, commit := withQuarantine(t, w.start, "words-old-0", plan.Create, true, "old\n")
		must(t, commit())
	}
	w.start.Hashes = s.hashes
	w.first.parts = w.start.published(t)
	w.first.quarantine, _ = w.start.text(t, quarantineKey)
	if !s.redoes {
		w.kept = w.first
	}

	if slices.Contains(s.roles, evicts) || slices.Contains(s.roles, renews) {
		loc.Lease, loc.Update = time.Minute, &plan.Update{Commit: job}
	}
	shared := slices.Contains(s.roles, publishes)
	reserver := w.output(w.start.Memory, job, "begin", loc)
	parts, quarantine, err := attempts(reserver, job, s.job, shared)
	must(t, err)
	if s.empty {
		parts = nil
	}
	for i, role := range s.roles {
		w.processes = append(w.processes, &process{name: fmt.Sprint(role, " ", i), stalls: *stalls, run: func(c object.Client) error {
			if role == unlucky {
				c = &failsOnce{Client: c}
			}
			o := w.output(c, job, fmt.Sprint(i), loc)
			switch role {
			case publishes:
				return o.Publish(parts, quarantine...)
			case nextJob:
				return w.runNext(c)
			case cleanUp:
				return o.Abort()
			case evicts:
				return object.Evict(w.output(c, nextID, evicts, loc), job)
			case renews:
				return errors.Join(o.(leases.Leased).Renew(t.Context()), o.(leases.Leased).Renew(t.Context()))
			}
			if !shared {
				object.Own(o, reserver)
			}
			if role == yielder {
				if err := o.(leases.Leased).Keep(false); err != nil {
					return errors.Join(err, o.Abort())
				}
			}
			if role == keeper {
				if err := o.(leases.Leased).Keep(true); err != nil {
					return errors.Join(err, o.Abort())
				} else if err := o.Publish(parts, quarantine...); err != nil {
					return errors.Join(errAbort, err) // nothing may take over any more
				}
			}
			return publishAndAbort(o, parts, quarantine)
		}})
	}
	if s.slow && *stalls >= 0 {
		w.processes[0].stalls++
	}
	return w
}

// beginRedo publishes the earlier runs, and returns the location of the job.
func (w *world) beginRedo(path string) plan.Location {
	storagetest.Run{Job: "a-1-0", Name: "a", Parts: []string{"a"}, Quarantine: "a\n"}.Publish(w.t, path)
	if w.spared {
		w.kept = contents{[]string{"b"}, "b\n"}
		storagetest.Run{Job: "b-1-0", Name: "b", Parts: w.kept.parts, Quarantine: w.kept.quarantine}.Publish(w.t, path)
	}
	return storagetest.Run{Job: job, Name: "a", Parts: []string{job}, Redoes: "a-1-0"}.Location(w.t, path)
}

func (w *world) runNext(c object.Client) error {
	o := w.output(c, nextID, nextJob, w.start.location(w.next.mode))
	parts, quarantine, err := attempts(o, nextID, w.next, true)
	if err != nil {
		return err
	}
	return publishAndAbort(o, parts, quarantine)
}

func (w *world) output(c object.Client, id, token string, loc plan.Location) publish.StoreOutput {
	if w.multipart {
		return object.NewOutput(c, id, token, loc, 0, w.reversed)
	}
	return object.NewOutput(c, id, token, loc, object.InlineBytes, w.reversed)
}

// attempts reserves an output, and commits what the job writes.
func attempts(o publish.StoreOutput, id string, w writer, shared bool) (parts, quarantine []plan.Part, err error) {
	if err := o.Reserve(shared); err != nil {
		return nil, nil, err
	}
	part, err := write(o, attempt(id, 0, 1), 0, id)
	if err != nil || !w.quarantine {
		return []plan.Part{part}, nil, err
	}
	lines, err := write(o, attempt(id, 0, 1)+"-quarantine", 0, w.contents(id).quarantine)
	return []plan.Part{part}, []plan.Part{lines}, err
}

var errAbort = errors.New("the abort has failed")

func publishAndAbort(o publish.Output, parts, quarantine []plan.Part) error {
	err := o.Publish(parts, quarantine...)
	if failed := o.Abort(); failed != nil {
		return errors.Join(errAbort, failed)
	}
	return err
}

// failsOnce is a Client whose first write of the manifest fails.
type failsOnce struct {
	object.Client
	failed bool
}

func (c *failsOnce) Put(ctx context.Context, key string, content []byte, when object.Condition) (string, error) {
	if key == manifestKey && !c.failed {
		c.failed = true
		return "", errBroken
	}
	return c.Client.Put(ctx, key, content, when)
}

const manifestKey = "dir/out/_SUCCESS"

// view is what a bucket has.
type view struct {
	contents
	manifest manifest.Manifest
	holder   string   // the text of the reservation
	missing  []string // keys that the manifest names
	extra    []string // keys and uploads that it does not name
}

func (w *world) view(s *snapshot) *view {
	if v := w.views[s]; v != nil {
		return v
	}
	b, v := &bucket{Memory: s.Memory}, new(view)
	w.views[s] = v
	text, _ := b.text(w.t, manifestKey)
	v.manifest = manifest.Parse([]byte(text))
	v.holder, _ = b.text(w.t, reservation)
	v.quarantine, _ = b.text(w.t, quarantineKey)
	named := []string{manifestKey}
	if v.manifest.Quarantine != nil {
		named = append(named, quarantineKey)
	}
	read := func(p manifest.Part) string {
		key := "dir/out/" + p.Name
		text, there := b.text(w.t, key)
		if named = append(named, key); !there || checksum(text) != p.Sum() {
			v.missing = append(v.missing, key)
		}
		return text
	}
	for _, p := range v.manifest.Parts {
		v.parts = append(v.parts, read(p))
	}
	if v.manifest.Consumed != nil {
		read(v.manifest.Consumed.Part)
	}
	v.extra = slices.DeleteFunc(b.keys(w.t), func(key string) bool { return slices.Contains(named, key) })
	return v
}

func checksum(text string) uint32 {
	return crc32.Checksum([]byte(text), crc32.MakeTable(crc32.Castagnoli))
}

// commits says which jobs have written the manifest so far.
type commits struct{ job, next bool }

func (w *world) check(s *state[commits]) error {
	v := w.view(s.bucket)
	s.history.job = s.history.job || v.manifest.Job == job
	s.history.next = s.history.next || v.manifest.Job == nextID
	want := w.first
	if s.history.job && !w.empty {
		want = w.kept.after(w.job, job)
	}
	if s.history.next {
		want = want.after(w.next, nextID)
	}
	if len(v.missing) > 0 || !slices.Equal(v.parts, want.parts) {
		return fmt.Errorf("the output has the parts %q, want %q; %q is missing", v.parts, want.parts, v.missing)
	}
	q := v.manifest.Quarantine
	if (q == nil) != (want.quarantine == "") || q != nil && q.Sum() != checksum(want.quarantine) {
		return fmt.Errorf("the manifest describes the quarantine as %+v, want %q", q, want.quarantine)
	}
	// Only a job that changes an existing output may write the quarantine after the manifest, while it has the reservation.
	last := map[string]writer{job: w.job, nextID: w.next}[v.manifest.Job]
	late := last.mode != plan.Create && strings.Contains(v.holder, v.manifest.Job)
	ended := true
	for i, p := range w.processes {
		results := s.results(i)
		ended = ended && len(results) > 0
		for _, result := range results {
			if err := w.checkResult(i, result, s); err != nil {
				return fmt.Errorf("%s has returned %q, but %w", p.name, fmt.Sprint(result), err)
			}
			late = late && (result != nil || (w.roles[i] == nextJob) != (v.manifest.Job == nextID))
		}
	}
	if q != nil && !late && v.quarantine != want.quarantine {
		return fmt.Errorf("the quarantine is %q, want %q", v.quarantine, want.quarantine)
	}
	if ended && len(v.extra) > 0 {
		return fmt.Errorf("all processes have ended, and have left %q", v.extra)
	}
	return nil
}

// checkResult compares what a process has returned, now or in an earlier state, with what has happened until now.
func (w *world) checkResult(process int, result error, s *state[commits]) error {
	role, published := w.roles[process], s.history.job
	switch {
	case result == nil && (role == renews || role == evicts && slices.Contains(w.roles, keeper)):
		return nil
	case (role == cleanUp || role == evicts) && result == nil:
		if published && !s.before.history.job && len(s.before.results(process)) > 0 {
			return errors.New("the job is published after that")
		}
		return nil
	case errors.Is(result, publish.ErrNotStaged) && published && !s.history.next:
		return errors.New("the job is published")
	case role == cleanUp, role == evicts, role == renews, errors.Is(result, errAbort), errors.Is(result, publish.ErrPublished):
		return errors.New("no request has failed")
	case role == nextJob:
		published = s.history.next
		// A part that a stale process has just written may keep the next job from beginning or creating the output.
		refused := errors.Is(result, fs.ErrExist) || strings.Contains(fmt.Sprint(result), "is not the output of a job") ||
			w.next.mode != plan.Append && strings.Contains(fmt.Sprint(result), "left as it is")
		if result != nil && !refused {
			return errors.New("nothing is in its way")
		}
	case errors.Is(result, publish.ErrMaybePublished):
		return nil
	case role == unlucky && result != nil && slices.Contains(w.roles, publishes): // the other one may succeed later
		return nil
	}
	if published != (result == nil) {
		return fmt.Errorf("published is %t", published)
	}
	return nil
}
