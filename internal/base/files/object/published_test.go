package object_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/plan"
	"fletch/test/seed"
)

// publisher writes one output after the other to the same directory, one request at a time.
type publisher struct {
	t     *testing.T
	m     *objecttest.Memory
	dir   string
	steps []func()
	// counts are the parts that readers may find: those of each job that has written its manifest, or is about to do so.
	counts [][]string
}

// add adds the steps of a job.
func (p *publisher) add(job string, mode plan.Mode, parts int, directory string) {
	var old, fresh []string
	if n := len(p.counts); n > 0 {
		old = p.counts[n-1]
	}
	put := func(name, text string) { p.steps = append(p.steps, func() { put(p.t, p.m, p.dir+name, text) }) }
	remove := func(name string) {
		p.steps = append(p.steps, func() { must(p.t, p.m.Delete(p.t.Context(), p.dir+name)) })
	}
	put("_temporary/fletch", fmt.Sprintf(`{"job":%q,"mode":%d}`, job+"-0", mode))
	for i := range parts {
		name := directory + object.PartName(fmt.Sprintf("%s_0.0_%d_1.%d", job, i, i), i, ".csv")
		put(fmt.Sprintf("_temporary/%s-0/%d", job, i), "staged")
		put(name, "x")
		fresh = append(fresh, name)
	}
	if mode == plan.Append {
		fresh = append(fresh, old...)
		old = nil
	}
	slices.Sort(fresh)
	manifest := map[string]any{"job": job + "-0"}
	var named []map[string]any
	for _, name := range fresh {
		named = append(named, map[string]any{"name": name})
	}
	manifest["parts"] = named
	text, err := json.Marshal(manifest)
	must(p.t, err)
	put("_SUCCESS", string(text))
	p.counts = append(p.counts, fresh)
	for _, name := range old {
		remove(name)
	}
	for i := range parts {
		remove(fmt.Sprintf("_temporary/%s-0/%d", job, i))
	}
	remove("_temporary/fletch")
}

func (p *publisher) step(n int) {
	for _, step := range p.steps[:min(n, len(p.steps))] {
		step()
	}
	p.steps = p.steps[min(n, len(p.steps)):]
}

// TestFindWhilePublishing lists an output while jobs replace and extend it. The result is always the whole output of one of them.
func TestFindWhilePublishing(t *testing.T) {
	r := seed.Rand(t)
	for round := range 450 {
		m := new(objecttest.Memory)
		root := serve(m)
		if round >= 300 {
			root = serve(&unordered{Memory: m})
		}
		p := &publisher{t: t, m: m, dir: "data/out/"}
		directory := []string{"", "Country=DE/", "country=DE/year=1/"}[r.IntN(3)]
		p.add("first", plan.Create, 1+r.IntN(30), directory)
		p.step(len(p.steps))
		for i := range 3 {
			p.add(fmt.Sprint("job", i), []plan.Mode{plan.Replace, plan.Append}[r.IntN(2)], 1+r.IntN(30), directory)
		}
		p.step(r.IntN(len(p.steps)))
		busy := false
		speed := r.IntN(20)
		pace := rand.New(rand.NewPCG(r.Uint64(), 0)) // separate, so that the number of requests does not change later rounds
		m.Fail = func(string, string) error {
			if !busy {
				busy = true
				p.step(pace.IntN(speed + 1))
				busy = false
			}
			return nil
		}
		pattern := []string{"data/out", "data/", "data/out/**/part-*", "**/*.csv", "data/out/{part,country=DE,Country=DE}*", "data/out/**"}[r.IntN(6)]
		if strings.HasSuffix(pattern, "}*") && directory != "" {
			pattern += "/**"
		}
		splits, _, err := listing.Find(t.Context(), []string{root + pattern})
		must(t, err)
		names := namesOf(splits, root+"data/out/")
		if !slices.ContainsFunc(p.counts, func(want []string) bool { return slices.Equal(names, want) }) {
			t.Fatalf("%s with %d steps for each request: found %q", pattern, speed, names)
		}
	}
}

// TestFindUnpublished reads an output that no job has published yet.
func TestFindUnpublished(t *testing.T) {
	m := new(objecttest.Memory)
	root := serve(m)
	p := &publisher{t: t, m: m, dir: "data/out/"}
	p.add("first", plan.Create, 3, "")
	put(t, m, "data/other.csv", "x")
	for p.step(1); len(p.steps) > 8; p.step(1) {
		for _, pattern := range []string{"data/out", "data/out/*"} {
			_, _, err := listing.Find(t.Context(), []string{root + pattern})
			faulttest.Want(t, err, fault.Permanent, root+pattern, "job first", "not published")
		}
		splits, _, err := listing.Find(t.Context(), []string{root + "data"})
		must(t, err)
		if names := namesOf(splits, root); !slices.Equal(names, []string{"data/other.csv"}) {
			t.Errorf("found %q", names)
		}
	}
}

// TestFindRemovedPart reads an output from which somebody has removed a part, while a job appends to it.
func TestFindRemovedPart(t *testing.T) {
	m := new(objecttest.Memory)
	root := serve(m)
	p := &publisher{t: t, m: m, dir: "out/"}
	p.add("first", plan.Create, 3, "")
	p.step(len(p.steps))
	p.add("second", plan.Append, 3, "")
	p.step(3)
	want := p.counts[0][1:]
	must(t, m.Delete(t.Context(), "out/"+p.counts[0][0]))
	splits, _, err := listing.Find(t.Context(), []string{root + "out"})
	must(t, err)
	if names := namesOf(splits, root+"out/"); !slices.Equal(names, want) {
		t.Errorf("found %q, want %q", names, want)
	}
}
