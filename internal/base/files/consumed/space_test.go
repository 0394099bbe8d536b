package consumed

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// Outputs store translated keys, so a space never changes. This is the beginning of the SHA-256 of "abc".
func TestSpaceOf(t *testing.T) {
	if got := fmt.Sprintf("%x", SpaceOf("abc")); got != "ba7816bf8f01cfea414140de" {
		t.Errorf("got %s", got)
	}
}

func TestSpaces(t *testing.T) {
	x, y := EntryOf("x", 1, nil), EntryOf("y", 1, nil)
	first, second := SpaceOf(""), SpaceOf("second")
	var list []byte
	var m manifest.Manifest
	for _, step := range []struct {
		name    string
		space   Space
		adds    []Entry
		removes Entry
		want    map[Space][]Entry
	}{
		{"one space", first, []Entry{x}, Entry{}, map[Space][]Entry{first: {x}}},
		{"another", second, []Entry{y}, Entry{}, map[Space][]Entry{first: {x}, second: {y}}},
		{"a key in both", first, []Entry{y}, Entry{}, map[Space][]Entry{first: {x, y}, second: {y}}},
		{"removed from one", first, nil, second.Translate(y), map[Space][]Entry{first: {x, y}}},
		{"removed and added", first, []Entry{x}, x, map[Space][]Entry{first: {x, y}}},
	} {
		head := (&Change{Base: BaseOf(m), Extends: m.Consumed != nil, Space: step.space}).Head()
		c, err := ChangeFor(Rebase((&Change{Space: SpaceOf("elsewhere"), Entries: step.adds}).Encode(), head), m)
		if err != nil {
			t.Fatal(err)
		}
		c.Removes = map[Key]bool{step.removes.Key(): true}
		var next bytes.Buffer
		if m.Consumed, err = c.Apply(&next, manifest.ConsumedName, "job", bytes.NewReader(list), m); err != nil {
			t.Fatal(err)
		}
		list = next.Bytes()
		l, err := Open(bytes.NewReader(list), m.Consumed)
		if err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		for _, space := range []Space{first, second} {
			queries := []Query{{Entry: x}, {Entry: y}}
			if err := l.In(space, nil).FindAll(queries); err != nil {
				t.Fatal(err)
			}
			for _, q := range queries {
				if q.Same != slices.Contains(step.want[space], q.Entry) {
					t.Errorf("%s: space %x answers %+v", step.name, space, q)
				}
			}
		}
	}
}

func TestCopyKeepsTheList(t *testing.T) {
	list, m := apply(t, nil, manifest.Manifest{}, EntryOf("x", 1, nil))
	encoded, err := Output{Manifest: m, File: InMemory(list)}.CopyFor(m)
	if err != nil {
		t.Fatal(err)
	}
	_, c, err := Next(m, plan.Location{Consumes: encoded})
	if err != nil {
		t.Fatal(err)
	}
	if d, err := c.Apply(new(bytes.Buffer), manifest.ConsumedName, "copy", nil, m); err != nil || *d != *m.Consumed {
		t.Errorf("got %+v, %v, want %+v", d, err, m.Consumed)
	}
}

func TestSalts(t *testing.T) {
	x := EntryOf("x", 1, nil)
	list, m := apply(t, nil, manifest.Manifest{}, x.Salted(7))
	l, err := Open(bytes.NewReader(list), m.Consumed)
	if err != nil {
		t.Fatal(err)
	}
	for _, salts := range []map[Salt]bool{nil, {0: true, 8: true}, {7: true, 8: true}} {
		q := []Query{{Entry: x}}
		err := l.In(Space{}, salts).FindAll(q)
		if err != nil || !q[0].Found() || q[0].Salt() != 7 || q[0].Same != salts[7] {
			t.Errorf("with the salts %v: %+v, %v", salts, q[0], err)
		}
	}
}
