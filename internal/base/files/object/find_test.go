package object_test

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/plan"
)

// namesOf returns the names of the files in splits, without what they all begin with.
func namesOf(splits []plan.Split, root string) (names []string) {
	for _, s := range splits {
		for _, f := range s.Files {
			names = append(names, strings.TrimPrefix(f.Path, root))
		}
	}
	return names
}

// TestFindLikeLocal finds in a store what is found in a directory with the same names.
func TestFindLikeLocal(t *testing.T) {
	element := rapid.SampledFrom([]string{"a", "b", "ab", "a-b", "a.csv", "b.csv", ".x", "_SUCCESS", "_temporary", "_x", "a~", "c=1", "c=2~", "d[1]", "a.csv.bak"})
	part := rapid.OneOf(element, rapid.SampledFrom([]string{"*", "**", "a*", "*.csv", "{a,b}", "{a,b/a}", "_*", ".*", "?", "[ab]", `d\[1\]`, "d[1]", "c=*", "{a", "*.bak"}))
	temp := t.TempDir()
	rapid.Check(t, func(rt *rapid.T) {
		dir := filepath.Join(temp, strconv.Itoa(int(schemes.Load())))
		m := new(objecttest.Memory)
		root := serve(m)
		for range rapid.IntRange(1, 40).Draw(rt, "files") {
			name := strings.Join(rapid.SliceOfN(element, 1, 4).Draw(rt, "name"), "/")
			if os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o777) == nil && os.WriteFile(filepath.Join(dir, name), []byte("x"), 0o666) == nil {
				put(t, m, name, "x")
			}
		}
		pattern := strings.Join(rapid.SliceOfN(part, 1, 4).Draw(rt, "pattern"), "/")
		want, wantFound, wantErr := listing.Find(t.Context(), []string{filepath.Join(dir, pattern)})
		got, gotFound, err := listing.Find(t.Context(), []string{root + pattern})
		if (err != nil) != (wantErr != nil) {
			rt.Fatalf("%s: %v; in a directory: %v", pattern, err, wantErr)
		}
		if a, b := namesOf(got, root), namesOf(want, dir+"/"); !slices.Equal(a, b) || gotFound.LeftOut != wantFound.LeftOut {
			rt.Fatalf("%s: %q with %d left out; in a directory: %q with %d left out", pattern, a, gotFound.LeftOut, b, wantFound.LeftOut)
		}
	})
}

// TestSameNameInTwoStores reads objects of one name from two stores, which options tell apart.
func TestSameNameInTwoStores(t *testing.T) {
	stores := map[string]*objecttest.Memory{"a": new(objecttest.Memory), "b": new(objecttest.Memory)}
	scheme := fmt.Sprint("two", schemes.Add(1))
	object.Register(scheme, func(_ context.Context, _ string, options url.Values) (object.Client, error) {
		return stores[options.Get("account")], nil
	}, "account")
	root := scheme + "://bucket/"
	put(t, stores["a"], "x", "text of a")
	put(t, stores["b"], "x", "text")
	_, err := listing.Splits(t.Context(), []string{root + "x?account=a", root + "x?account=b"})
	faulttest.Want(t, err, fault.Permanent, root+"x", "engine.Union")
	splits, err := listing.Splits(t.Context(), []string{root + "x?account=a", root + "*?account=a"})
	must(t, err)
	if names := namesOf(splits, root); len(names) != 1 {
		t.Errorf("read %q", names)
	}
}

// TestMisspeltOption names options that the store does not know. They must not become a part of the object's name, which another store may have.
func TestMisspeltOption(t *testing.T) {
	m := new(objecttest.Memory)
	root := serve(m)
	put(t, m, "x?a=b", "text")
	for _, options := range []string{"?regoin=x&region=y", "?regoin=x", "?Region=x", "?regio=x", "?endpiont=http://host.invalid"} {
		_, err := listing.Splits(t.Context(), []string{root + "x" + options})
		faulttest.Want(t, err, fault.Permanent, root+"x has no option", "its options are region")
	}
	_, err := listing.Splits(t.Context(), []string{root + "x?a=b"})
	must(t, err)
}

// TestFindEmptyOutput reads what a job without records has written by columns. An output that has lost its parts is still an error.
func TestFindEmptyOutput(t *testing.T) {
	m := new(objecttest.Memory)
	root := serve(m)
	put(t, m, "empty/_SUCCESS", `{"job":"words-1f-0","parts":[]}`)
	put(t, m, "lost/_SUCCESS", `{"job":"words-1f-0","parts":[{"name":"a=1/part-00000.csv"}]}`)
	for _, name := range []string{"empty", "empty/", "empty/?region=x"} {
		if splits, err := listing.Splits(t.Context(), []string{root + name}); err != nil || len(splits) != 1 || len(splits[0].Files) > 0 {
			t.Errorf("%s: %v, %v", name, splits, err)
		}
	}
	_, err := listing.Splits(t.Context(), []string{root + "lost"})
	faulttest.Want(t, err, fault.Permanent, "holds no files")
}

// TestDirectoryMarkers has empty objects that stand for directories, and others that are files.
func TestDirectoryMarkers(t *testing.T) {
	m := new(objecttest.Memory)
	for _, key := range []string{"t", "t/", "t/p=1", "t/p=2", "t/p=2/", "t/p=2.5", "t/plain", "t/plain/deep", "t/empty", "t/p=4.csv", "u", "u/"} {
		put(t, m, key, "")
	}
	for i := range objecttest.PageKeys { // these sort between a marker and its directory
		put(t, m, fmt.Sprint("t/p=1-", i, "/_SUCCESS"), "x")
	}
	for _, key := range []string{"t/p=1/a.csv", "t/p=5", "t/plain/deep/b.csv"} {
		put(t, m, key, "x")
	}
	all := "t/empty t/p=1/a.csv t/p=4.csv t/p=5 t/plain/deep/b.csv"
	for _, c := range []object.Client{m, &unordered{Memory: m}} {
		root := serve(c)
		for pattern, want := range map[string]string{
			"t": all, "t/": all, "t/**": all, "t/p=1": "t/p=1/a.csv", "t/plain": "t/plain/deep/b.csv", "t/empty": "t/empty", "t/p=[24]*": "t/p=4.csv", "u": "",
		} {
			splits, _, err := listing.Find(t.Context(), []string{root + pattern})
			if got := strings.Join(namesOf(splits, root), " "); got != want || (err != nil) != (want == "") {
				t.Errorf("%s: %q, %v; want %q", pattern, got, err, want)
			}
		}
	}
}
