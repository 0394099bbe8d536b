package object_test

import (
	"context"
	"hash/crc32"
	"slices"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
)

// unordered returns all objects as one page, which it puts together from many requests.
type unordered struct{ *objecttest.Memory }

func (*unordered) Limits() object.Limits { return object.Limits{Unordered: true} }

func (u *unordered) List(ctx context.Context, prefix string, _ object.Cursor) (all object.Page, err error) {
	for half := range uint32(2) { // each half of the keys is seen at another time
		for from := (object.Cursor{}); ; {
			page, err := u.Memory.List(ctx, prefix, from)
			if err != nil {
				return all, err
			}
			all.Objects = append(all.Objects, slices.DeleteFunc(page.Objects, func(o object.Object) bool { return crc32.ChecksumIEEE([]byte(o.Key))%2 != half })...)
			if from.Token = page.Next; page.Next == "" {
				break
			}
		}
	}
	slices.SortFunc(all.Objects, func(a, b object.Object) int { return strings.Compare(a.Key, b.Key) })
	return all, nil
}

// TestUnorderedMissesAllParts lists an output while it is replaced, and sees neither the old parts nor the new ones.
func TestUnorderedMissesAllParts(t *testing.T) {
	m := new(objecttest.Memory)
	p := &publisher{t: t, m: m, dir: "data/out/"}
	p.add("first", plan.Create, 1, "")
	p.step(len(p.steps))
	put(t, m, "data/other.csv", "x")
	root := serve(&missesParts{unordered: unordered{m}})
	splits, _, err := listing.Find(t.Context(), []string{root + "data"})
	must(t, err)
	if names := namesOf(splits, root); len(names) != 2 {
		t.Errorf("found %q", names)
	}
}

// missesParts leaves the parts out of its first listing.
type missesParts struct {
	unordered
	listed bool
}

func (m *missesParts) List(ctx context.Context, prefix string, from object.Cursor) (object.Page, error) {
	page, err := m.unordered.List(ctx, prefix, from)
	if prefix == "data/" && !m.listed {
		m.listed = true
		page.Objects = slices.DeleteFunc(page.Objects, func(o object.Object) bool { return strings.Contains(o.Key, "part-") })
	}
	return page, err
}

// tinyChunks wants chunks of two bytes.
type tinyChunks struct{ *objecttest.Memory }

func (tinyChunks) Limits() object.Limits { return object.Limits{ChunkBytes: 2} }

// TestTooManyChunks fails as soon as a file has outgrown its upload, and not when the job is published.
func TestTooManyChunks(t *testing.T) {
	o, err := publish.NewOutput(job, plan.Location{Path: serve(tinyChunks{new(objecttest.Memory)}) + "out"})
	must(t, err)
	_, err = write(o, attempt(job, 0, 1), 0, strings.Repeat("ab", object.MaxChunks))
	must(t, err)
	_, err = write(o, attempt(job, 1, 1), 1, strings.Repeat("ab", object.MaxChunks)+"c")
	faulttest.Want(t, err, fault.Permanent, "10000 chunks", "FileSize", "piece_mib")
	must(t, o.Abort())
}
