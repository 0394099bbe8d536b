package ledger_test

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/manifest"
)

// fillsAPage returns a file whose name does.
func fillsAPage() storedFile { return file(fmt.Sprintf("/%x", noise(300<<10)), "", 0) }

func TestPages(t *testing.T) {
	small, many := inputs{a}, slices.Repeat(inputs{a}, ledger.HeadItems)
	full := append(inputs{fillsAPage()}, many...)
	for _, test := range []struct {
		name  string
		loads []inputs
		want  []string // the last number in each page
	}{
		{"the head has room", []inputs{small, small}, nil},
		{"the head overflows", []inputs{small, many, small}, []string{"2"}},
		{"small pages are merged", []inputs{many, small, many, many}, []string{"4"}},
		{"a full page stays", []inputs{full, many, many}, []string{"1", "3"}},
		{"a full page is not merged", []inputs{many, full}, []string{"1", "2"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			o := newOutput(t)
			for _, files := range test.loads {
				o.load(files...)
			}
			v := o.view()
			endsAt := func(id, number string) bool { return strings.HasPrefix(id, number+"-") }
			if !slices.EqualFunc(v.PageIDs(), test.want, endsAt) {
				t.Errorf("the pages are %v, want %v", v.PageIDs(), test.want)
			}
			slices.Reverse(v.Loads)
			has := func(e *ledger.Entry, files inputs) bool { return reflect.DeepEqual(e.Inputs, loaded(files)) }
			if !slices.EqualFunc(v.Loads, test.loads, has) {
				t.Errorf("the %d entries differ from the %d commits", len(v.Loads), len(test.loads))
			}
		})
	}
}

func TestLostPages(t *testing.T) {
	pageEachEntry(t)
	for name, content := range map[string][]byte{"missing": nil, "damaged": []byte("other bytes")} {
		lose := func(o *output) { o.pages[o.view().PageIDs()[0]] = content }
		t.Run(name+" after an incremental run", func(t *testing.T) {
			o := newOutput(t)
			o.consume(a)
			lose(o)
			o.expect("/in/b", plain, a, b)
			o.expect(nothing, plain, file("/in/done/b", "banana", 2))
			o.expect(stops, plain, file("/in/done/a", "apple", 1))
		})
		t.Run(name+" after a full load", func(t *testing.T) {
			o := newOutput(t)
			o.load(a)
			lose(o)
			o.expect(stops, plain, a)
		})
	}
}

func TestPageIsMergedDuringARead(t *testing.T) {
	pageEachEntry(t)
	o := newOutput(t)
	o.load(a)
	stale := o.open()
	o.load(b)
	if _, err := stale.View(t.Context(), o.nextRun(), o.scope()); !errors.Is(err, ledger.ErrOutdated) {
		t.Errorf("got %v, want ErrOutdated", err)
	}
}

func TestNewFilesNeedNoPages(t *testing.T) {
	pageEachEntry(t)
	o := newOutput(t)
	o.load(a)
	o.expect("/in/b", adopt, a, b)
	o.reads = 0
	_, _, err := o.list(plain, inputs{a, b, c})
	if o.check(err); o.reads > 0 {
		t.Errorf("the listing reads %d pages", o.reads)
	}
}

func TestCopyInheritsPages(t *testing.T) {
	o := newOutput(t)
	o.load(slices.Repeat(inputs{a}, ledger.HeadItems)...)
	consumes, err := o.open().CopyFor(manifest.Manifest{})
	o.check(err)
	loc := o.propose(ledger.Entry{Kind: ledger.Copy})
	loc.CopyOf, loc.Consumes = "out", consumes
	commit, err := newOutput(t).open().Begin(t.Context(), loc, o)
	o.check(err)
	pages, err := commit.Finish(t.Context(), nil, 1)
	o.check(err)
	if len(pages) != 1 || !bytes.Equal(pages[0].Content, o.pages[commit.Manifest.PageIDs()[0]]) {
		t.Errorf("the copy gets %d pages, want that of the original", len(pages))
	}
}
