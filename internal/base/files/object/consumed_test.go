package object_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// ingest is a job that reads the new objects of one bucket, and writes to another.
type ingest struct {
	*bucket
	t     *testing.T
	in    *objecttest.Memory
	input string
	adopt bool
}

// newIngest returns a job whose input has the new object b. If old is set, an earlier job has consumed the object a.
func newIngest(t *testing.T, old bool) (j *ingest, parts []string) {
	j = &ingest{bucket: newBucket(), t: t, in: new(objecttest.Memory)}
	j.input = serve(j.in) + "in"
	if old {
		put(t, j.in, "in/a", "apple")
		j.run("words-old-0", "a")
		parts = []string{"a"}
	}
	put(t, j.in, "in/b", "banana")
	return j, parts
}

// tryList returns the location for the commit, and the last elements of the new objects' names.
func (j *ingest) tryList(job string) (loc plan.Location, names []string, found plan.Found, err error) {
	loc = j.location(plan.Append)
	g := &plan.Graph{Job: "words", Adopt: j.adopt, Nodes: []plan.Node{
		{Kind: plan.Source, Source: &plan.Input{Patterns: []string{j.input}, OnlyNew: true}}, {ID: 1, Kind: plan.Sink, Sink: &loc},
	}}
	splits, err := storagetest.ListNew(j.t.Context(), job, g, []plan.Stage{{}})
	if err != nil {
		return loc, nil, found, err
	}
	for _, f := range splits[0][0].Files {
		names = append(names, f.Path[strings.LastIndexByte(f.Path, '/')+1:])
	}
	return loc, names, *g.Nodes[0].Source.Found, nil
}

// begin commits a part with the name of each new object. The function returns the output for one more process of the job.
func (j *ingest) begin(job string, want ...string) (adopt func() publish.Output, parts []plan.Part) {
	j.t.Helper()
	loc, names, _, err := j.tryList(job)
	if err != nil || !slices.Equal(names, want) {
		j.t.Fatalf("the job reads %q, want %q: %v", names, want, err)
	}
	if loc.Consumes == "" {
		return nil, nil
	}
	must(j.t, publish.Stage(job, loc))
	adopt = func() publish.Output {
		o, err := publish.AdoptOutput(job, loc)
		must(j.t, err)
		return o
	}
	for i, name := range names {
		part, err := write(adopt(), attempt(job, i, 1), i, name)
		must(j.t, err)
		parts = append(parts, part)
	}
	return adopt, parts
}

func (j *ingest) run(job string, want ...string) {
	j.t.Helper()
	if adopt, parts := j.begin(job, want...); adopt != nil {
		must(j.t, adopt().Publish(parts))
	}
}

// look lists as another job may at any time. It must not take what this one has written so far for an output without a list.
func (j *ingest) look() (names []string) {
	j.t.Helper()
	other := *j
	other.adopt = false
	_, names, _, err := other.tryList(job)
	if err != nil || slices.Contains(names, "a") {
		j.t.Errorf("new are %q: %v", names, err)
	}
	return names
}

// finish checks that the list agrees with the parts, runs the job again, and checks that nothing else is left.
func (j *ingest) finish(old []string) {
	j.t.Helper()
	want := old
	if j.look(); j.adopt {
		j.run("words-again-0")
	} else if want = append(slices.Clone(old), "b"); len(j.published(j.t)) == len(old) {
		j.run("words-again-0", "b")
	}
	j.adopt = false
	j.run("words-idle-0")
	if got, keys := j.published(j.t), j.keys(j.t); !slices.Equal(got, want) || len(keys) != len(want)+2 {
		j.t.Errorf("published %q, want %q; there is %q", got, want, keys)
	}
}

// eachStart runs a test for a first job, a later one, and one that only adopts, until it returns false. It counts the calls.
func eachStart(t *testing.T, test func(j *ingest, adopt func() publish.Output, parts []plan.Part, n int) bool) {
	for _, start := range []string{"first", "later", "adopting"} {
		for n, more := 0, true; more && !t.Failed(); n++ {
			t.Run(fmt.Sprintf("%s job, request %d", start, n), func(t *testing.T) {
				j, old := newIngest(t, start == "later")
				reads := []string{"b"}
				if j.adopt = start == "adopting"; j.adopt {
					reads = nil
				}
				adopt, parts := j.begin(job, reads...)
				more = test(j, adopt, parts, n)
				j.finish(old)
			})
		}
	}
}

// TestConsumeFaults lets each request of Publish fail, or be the last one of a process. Another one then publishes or aborts.
func TestConsumeFaults(t *testing.T) {
	for _, f := range []failure{fails, loses, dies, diesAfter} {
		for _, abort := range []bool{false, true} {
			t.Run(fmt.Sprintf("fault %d, abort %t", f, abort), func(t *testing.T) {
				eachStart(t, func(j *ingest, adopt func() publish.Output, parts []plan.Part, n int) bool {
					j.arm(f, n)
					adopt().Publish(parts)
					j.arm(none, 0)
					j.revive()
					if names := j.look(); !j.adopt && len(names) > 0 == slices.Contains(j.published(j.t), "b") {
						j.t.Errorf("new are %q, published %q", names, j.published(j.t))
					}
					if !abort {
						must(j.t, adopt().Publish(parts))
					}
					must(j.t, adopt().Abort())
					return j.wasHit()
				})
			})
		}
	}
}

// TestConsumeAtOnce stops a process at each of its requests, until another one has ended its step.
func TestConsumeAtOnce(t *testing.T) {
	steps := map[string]func(*ingest, publish.Output, []plan.Part){
		"publish": func(_ *ingest, o publish.Output, parts []plan.Part) { o.Publish(parts) },
		"abort":   func(_ *ingest, o publish.Output, _ []plan.Part) { o.Abort() },
		"list":    func(j *ingest, _ publish.Output, _ []plan.Part) { j.look() },
	}
	for _, pair := range [][2]string{{"publish", "publish"}, {"publish", "abort"}, {"abort", "publish"}, {"list", "publish"}, {"publish", "list"}} {
		t.Run(pair[0]+" is stopped for "+pair[1], func(t *testing.T) {
			eachStart(t, func(j *ingest, adopt func() publish.Output, parts []plan.Part, n int) bool {
				var requests atomic.Int32
				j.Fail = func(string, string) error {
					if int(requests.Add(1)) == n+1 {
						steps[pair[1]](j, adopt(), parts)
					}
					return nil
				}
				steps[pair[0]](j, adopt(), parts)
				j.Fail = nil
				if pair[0] == "list" {
					must(j.t, adopt().Abort())
				}
				return int(requests.Load()) > n
			})
		})
	}
}

func TestListingWritesNothing(t *testing.T) {
	for _, old := range []bool{false, true} {
		j, _ := newIngest(t, old)
		j.Fail = func(method, key string) error {
			if !slices.Contains([]string{"List", "Stat", "Get"}, method) {
				t.Errorf("%s %s", method, key)
			}
			return nil
		}
		_, _, _, err := j.tryList(job)
		must(t, err)
	}
}

func TestNewObjects(t *testing.T) {
	j, _ := newIngest(t, true)
	j.run("words-1-0", "b")
	dir := j.input
	for rest, consumed := range map[string]int{"": 2, "/": 2, "/*": 2, "?region=other": 2, "/a": 1, "/*.csv": 0, "-empty": 0} {
		j.input = dir + rest
		if _, names, found, err := j.tryList(job); err != nil || len(names) > 0 || found.Consumed != consumed {
			t.Errorf("%s: new are %q of %+v: %v", j.input, names, found, err)
		}
	}
	j.input = dir
	put(t, j.in, "in/a", "TEXT")
	_, _, _, err := j.tryList(job)
	faulttest.Want(t, err, fault.Permanent, dir+"/a has changed", "--adopt")
}

func TestStoreWithoutList(t *testing.T) {
	const list = "dir/out/.consumed-words-old-0"
	for says, spoil := range map[string]func(j *ingest){
		"does not exist": func(j *ingest) { must(t, j.Delete(t.Context(), list)) },
		"damaged":        func(j *ingest) { text, _ := j.text(t, list); put(t, j.Memory, list, text+"x") },
		"no list":        func(j *ingest) { must(t, j.Delete(t.Context(), "dir/out/_SUCCESS")) },
	} {
		j, _ := newIngest(t, true)
		spoil(j)
		_, _, _, err := j.tryList(job)
		faulttest.Want(t, err, fault.Permanent, says, "--adopt")
		j.adopt = true
		j.run("words-1-0")
		j.adopt = false
		j.run("words-2-0")
		if _, there := j.text(t, list); there {
			t.Errorf("%s: the old list is still there", says)
		}
	}
}

// numbered is a bucket that has many objects without holding them.
type numbered struct {
	*objecttest.Memory
	objects int
	atEnd   func() // of a listing
}

func (n *numbered) List(_ context.Context, _ string, from object.Cursor) (page object.Page, _ error) {
	i, _ := strconv.Atoi(from.Token)
	for ; i < n.objects && len(page.Objects) < 1000; i++ {
		page.Objects = append(page.Objects, object.Object{Key: fmt.Sprintf("in/%06d", i), Size: 1, Version: "v"})
	}
	if i < n.objects {
		page.Next = strconv.Itoa(i)
	} else {
		n.atEnd()
	}
	return page, nil
}

func heapBytes() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// A large list is uploaded in chunks, and read from a temporary file. Neither it nor the consumed objects are held in memory.
func TestLargeList(t *testing.T) {
	const objects = 70_000
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	j, _ := newIngest(t, false)
	in := &numbered{Memory: j.in, objects: objects, atEnd: func() {}}
	j.input, j.adopt = serve(in)+"in", true
	adopt, _ := j.begin("words-aborted-0")
	j.Fail = func(method, _ string) error {
		return map[string]error{"Complete": errBroken}[method]
	}
	if err := adopt().Publish(nil); !errors.Is(err, errBroken) {
		t.Errorf("published with %v", err)
	}
	j.Fail = nil
	must(t, adopt().Abort())
	if keys := j.keys(t); len(keys) > 0 {
		t.Errorf("an aborted job has left %q", keys)
	}
	j.run("words-1-0")
	j.adopt = false
	in.objects++
	j.run("words-2-0", "070000")
	before := heapBytes()
	in.atEnd = func() {
		if grown := heapBytes() - before; grown > 8*objects {
			t.Errorf("the listing holds %d bytes", grown)
		}
	}
	if _, names, found, err := j.tryList(job); err != nil || len(names) > 0 || found.Consumed != objects+1 {
		t.Errorf("new are %q of %+v: %v", names, found, err)
	}
	if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
		t.Errorf("temporary files: %v, %v", left, err)
	}
}
