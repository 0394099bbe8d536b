package objecttest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"fletch/internal/base/files/object"
)

// Test checks that a client does what object.Client promises. Its bucket must be empty, and is empty afterwards.
func Test(t *testing.T, c object.Client) {
	for _, part := range []struct {
		name string
		test func(*testing.T, object.Client)
	}{
		{"put", testPut}, {"delete", testDeleteVersion}, {"race", testRace}, {"get", testGet}, {"list", testList}, {"upload", testUpload},
		{"replace", testReplace}, {"abandon", testAbandon},
	} {
		t.Run(part.name, func(t *testing.T) { part.test(t, c) })
	}
}

// names are keys that URLs, XML and shells treat in special ways.
var names = []string{"a b", "a+b", "a%2Fb", "a?b=c", "a#b", "a&b<c>", "ä/ö", "country=DE/part-00000.csv", "_SUCCESS", `q"'`, "a:b@c,d;e~(f)"}

func testPut(t *testing.T, c object.Client) {
	ctx := t.Context()
	for _, key := range names {
		first := put(t, c, key, "one", object.Condition{Absent: true})
		if _, err := c.Put(ctx, key, []byte("two"), object.Condition{Absent: true}); !errors.Is(err, object.ErrChanged) {
			t.Errorf("%s: put again if absent: %v", key, err)
		}
		second := put(t, c, key, "three", object.Condition{Version: first})
		if _, err := c.Put(ctx, key, []byte("four"), object.Condition{Version: first}); !errors.Is(err, object.ErrChanged) || first == second {
			t.Errorf("%s: put if it has an earlier version: %v", key, err)
		}
		is, err := c.Stat(ctx, key)
		if want := (object.Object{Key: key, Size: 5, Version: second}); err != nil || is != want {
			t.Errorf("stat: %+v, %v; want %+v", is, err, want)
		}
	}
	found := list(t, c, "", object.Cursor{})
	want := slices.Sorted(slices.Values(names))
	if !slices.Equal(keys(found), want) {
		t.Errorf("listed %q, want %q", keys(found), want)
	}
	remove(t, c, append(names, "missing")...)
	if _, err := c.Stat(ctx, names[0]); !errors.Is(err, object.ErrNotFound) {
		t.Errorf("stat after delete: %v", err)
	}
}

// testDeleteVersion deletes an object that has been replaced meanwhile, and then the one that is there, twice.
func testDeleteVersion(t *testing.T, c object.Client) {
	first := put(t, c, "dir/x y", "one", object.Condition{})
	second := put(t, c, "dir/x y", "two", object.Condition{})
	for _, d := range []struct {
		version string
		there   bool
	}{{first, true}, {second, false}, {second, false}} {
		if err := c.DeleteVersion(t.Context(), "dir/x y", d.version); err != nil {
			t.Errorf("delete a version: %v", err)
		}
		if found := list(t, c, "dir/", object.Cursor{}); len(found) == 1 != d.there {
			t.Errorf("after deleting version %s of %s and %s there is %v", d.version, first, second, found)
		}
	}
}

// testRace lets many put the same object if it is absent: one of them wins.
func testRace(t *testing.T, c object.Client) {
	var wins atomic.Int32
	var all sync.WaitGroup
	for i := range 16 {
		all.Go(func() {
			_, err := c.Put(t.Context(), "race", fmt.Appendf(nil, "%d", i), object.Condition{Absent: true})
			if err == nil {
				wins.Add(1)
			} else if !errors.Is(err, object.ErrChanged) {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if wins.Load() != 1 {
		t.Errorf("%d won, want 1", wins.Load())
	}
	remove(t, c, "race")
}

func testGet(t *testing.T, c object.Client) {
	version := put(t, c, "dir/x", "0123456789", object.Condition{})
	for _, r := range []struct {
		offset, length int64
		want           string
	}{{0, 10, "0123456789"}, {3, 4, "3456"}, {8, 100, "89"}} {
		if text := get(t, c, "dir/x", version, r.offset, r.length); text != r.want {
			t.Errorf("from %d: %q, want %q", r.offset, text, r.want)
		}
	}
	put(t, c, "dir/x", "replaced", object.Condition{})
	if _, err := c.Get(t.Context(), "dir/x", version, 0, 4); !errors.Is(err, object.ErrChanged) {
		t.Errorf("get an earlier version: %v", err)
	}
	if text := get(t, c, "dir/x", "", 0, 100); text != "replaced" {
		t.Errorf("get any version: %q", text)
	}
	if _, err := c.Get(t.Context(), "dir/y", "", 0, 4); !errors.Is(err, object.ErrNotFound) {
		t.Errorf("get a missing object: %v", err)
	}
	remove(t, c, "dir/x")
}

// testList lists more objects than fit into a page, and passes over some of them.
func testList(t *testing.T, c object.Client) {
	const objects = 1010
	var all []string
	for i := range objects {
		all = append(all, fmt.Sprintf("list/%04d", i))
	}
	var puts sync.WaitGroup
	for w := range 8 {
		puts.Go(func() {
			for i := w; i < objects; i += 8 {
				put(t, c, all[i], "", object.Condition{})
			}
		})
	}
	puts.Wait()
	put(t, c, "list-other", "", object.Condition{})
	if found := keys(list(t, c, "list/", object.Cursor{})); !slices.Equal(found, all) {
		t.Errorf("listed %d objects, want %d", len(found), objects)
	}
	page, err := c.List(t.Context(), "list/", object.Cursor{})
	_, onePage := c.(object.FileClient)
	if err != nil || page.Next == "" != onePage {
		t.Fatalf("the first page: %v, next %q", err, page.Next)
	}
	found := keys(list(t, c, "list/", object.Cursor{Token: page.Next, After: "list/1003"}))
	if i := slices.Index(found, "list/1004"); i < 0 || !slices.Equal(found[i:], all[1004:]) {
		t.Errorf("after 1003: %q", found)
	}
	list(t, c, "list/", object.Cursor{Token: page.Next, After: "list/\U0010FFFD"}) // which follows all names that people use
	remove(t, c, append(all, "list-other")...)
}

func testUpload(t *testing.T, c object.Client) {
	ctx := t.Context()
	big := bytes.Repeat([]byte("0123456789abcdef"), object.MinChunk/16)
	for name, chunks := range map[string][][]byte{"empty": {nil}, "small": {[]byte("x")}, "large": {big, big, []byte("end")}} {
		key := "up/" + name + " ü"
		id, tags := upload(t, c, key, chunks...)
		if _, err := c.Stat(ctx, key); !errors.Is(err, object.ErrNotFound) {
			t.Errorf("%s can be seen before it is complete: %v", name, err)
		}
		if err := c.Complete(ctx, key, id, tags); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if err := c.Complete(ctx, key, id, tags); err != nil && !errors.Is(err, object.ErrNotFound) {
			t.Errorf("%s: complete again: %v", name, err)
		}
		if text, want := get(t, c, key, "", 0, 1<<30), string(bytes.Join(chunks, nil)); text != want {
			t.Errorf("%s has %d bytes, want %d", name, len(text), len(want))
		}
		remove(t, c, key)
	}
}

// testReplace completes uploads of a key that has an object: one that was put, and one that was uploaded.
func testReplace(t *testing.T, c object.Client) {
	const key = "again/x"
	ctx, was := t.Context(), "put"
	put(t, c, key, was, object.Condition{})
	for _, text := range []string{"first upload", "other upload"} {
		id, tags := upload(t, c, key, []byte(text))
		if is := get(t, c, key, "", 0, 100); is != was {
			t.Errorf("during an upload the object is %q, want %q", is, was)
		}
		must(t, c.Complete(ctx, key, id, tags))
		if was = get(t, c, key, "", 0, 100); was != text {
			t.Errorf("the object is %q, want %q", was, text)
		}
	}
	remove(t, c, key)
}

func testAbandon(t *testing.T, c object.Client) {
	ctx := t.Context()
	id, _ := upload(t, c, "gone/x", []byte("text"))
	for range 2 {
		if err := c.Abandon(ctx, "gone/x", id); err != nil {
			t.Errorf("abandon: %v", err)
		}
	}
	if left, err := c.Unfinished(ctx, "gone/"); err != nil || len(left) > 0 {
		t.Errorf("left after abandon: %v, %v", left, err)
	}
	if _, err := c.Stat(ctx, "gone/x"); !errors.Is(err, object.ErrNotFound) {
		t.Errorf("an abandoned upload can be seen: %v", err)
	}
}

// upload stores chunks without completing them: each twice and in reverse order, or else as a stream.
func upload(t *testing.T, c object.Client, key string, chunks ...[]byte) (id string, tags []string) {
	t.Helper()
	ctx := t.Context()
	if files, ok := c.(object.FileClient); ok {
		stream, err := files.Stream(ctx, key)
		must(t, err)
		_, err = stream.Write(bytes.Join(chunks, nil))
		must(t, errors.Join(err, stream.Finish(), stream.Close()))
		return stream.Upload(), nil
	}
	id, err := c.Begin(ctx, key)
	must(t, err)
	tags = make([]string, len(chunks))
	for i, chunk := range slices.Backward(chunks) {
		_, err = c.Upload(ctx, key, id, i, []byte("an earlier try"))
		must(t, err)
		tags[i], err = c.Upload(ctx, key, id, i, chunk)
		must(t, err)
	}
	return id, tags
}

func put(t *testing.T, c object.Client, key, text string, when object.Condition) string {
	t.Helper()
	version, err := c.Put(t.Context(), key, []byte(text), when)
	if err != nil || version == "" {
		t.Errorf("put %s: version %q, %v", key, version, err)
	}
	return version
}

func get(t *testing.T, c object.Client, key, version string, offset, length int64) string {
	t.Helper()
	r, err := c.Get(t.Context(), key, version, offset, length)
	must(t, err)
	text, err := io.ReadAll(r)
	if err := errors.Join(err, r.Close()); err != nil {
		t.Error(err)
	}
	return string(text)
}

// list returns all pages.
func list(t *testing.T, c object.Client, prefix string, from object.Cursor) (all []object.Object) {
	t.Helper()
	for {
		page, err := c.List(t.Context(), prefix, from)
		must(t, err)
		all = append(all, page.Objects...)
		if page.Next == "" {
			return all
		}
		from = object.Cursor{Token: page.Next}
	}
}

func keys(objects []object.Object) (all []string) {
	for _, o := range objects {
		all = append(all, o.Key)
	}
	return all
}

func remove(t *testing.T, c object.Client, keys ...string) {
	t.Helper()
	if err := c.Delete(t.Context(), keys...); err != nil {
		t.Errorf("delete: %v", err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
