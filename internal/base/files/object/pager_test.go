package object_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/test/seed"
)

// listed is a store that can only list. A request takes a second.
type listed struct {
	objecttest.Memory
	keys     []string              // sorted
	order    func(a, b string) int // nil: that of the bytes
	pageKeys int
	seekless bool // it ignores Cursor.After without saying so
	mu       sync.Mutex
	requests int
}

func (l *listed) List(_ context.Context, prefix string, from object.Cursor) (page object.Page, err error) {
	time.Sleep(time.Second)
	after := from.Token
	if from.After != "" && !l.seekless {
		after = from.After
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.requests++
	i, _ := slices.BinarySearchFunc(l.keys, max(prefix, after+"\x00"), l.compare)
	for ; i < len(l.keys) && strings.HasPrefix(l.keys[i], prefix); i++ {
		if len(page.Objects) == l.pageKeys {
			page.Next = l.keys[i-1]
			break
		}
		page.Objects = append(page.Objects, object.Object{Key: l.keys[i], Size: 1, Version: time.Now().Format(time.TimeOnly)})
	}
	return page, nil
}

func (l *listed) compare(a, b string) int {
	if l.order != nil {
		return l.order(a, b)
	}
	return strings.Compare(a, b)
}

// pages lists all keys through a pager, checks that it gets each once and in order, and returns them with the round trips.
func (l *listed) pages(t *testing.T) (all []object.Object, inRow int) {
	t.Helper()
	slices.SortFunc(l.keys, l.compare)
	l.keys = slices.Compact(l.keys)
	began, pager := time.Now(), object.NewPager(l)
	for from := (object.Cursor{}); ; {
		page, err := pager.List(t.Context(), "in/", from)
		must(t, err)
		if all, from.Token = append(all, page.Objects...), page.Next; page.Next == "" {
			break
		}
	}
	if !slices.EqualFunc(all, l.keys, func(o object.Object, key string) bool { return o.Key == key }) {
		t.Errorf("listed %d keys, which are not the %d that are there", len(all), len(l.keys))
	}
	return all, int(time.Since(began) / time.Second)
}

func TestPagesInRow(t *testing.T) {
	day := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, key := range map[string]func(int) string{
		"padded":   func(i int) string { return fmt.Sprintf("%06d.json", i) },
		"unpadded": func(i int) string { return fmt.Sprintf("file%d.json", i) },
		"hashes":   func(i int) string { return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Append(nil, i))) },
		"parts":    func(i int) string { return fmt.Sprintf("part-%05d-words_1.0_%d_1.1.csv", i, i/16) },
		"days": func(i int) string {
			return fmt.Sprintf("%s/%d.json", day.AddDate(0, 0, i/30).Format("2006/01/02"), i%30)
		},
	} {
		for files, want := range map[int]int{1000: 1, 10_000: 5, 50_000: 15} {
			bubble(t, name, func(t *testing.T) {
				l := &listed{pageKeys: 1000}
				for i := range files {
					l.keys = append(l.keys, "in/"+key(i))
				}
				_, inRow := l.pages(t)
				if t.Log(name, files, inRow, l.requests); inRow > want || l.requests > files/1000*3/2+17 {
					t.Errorf("%s, %d files: %d requests, %d in a row, want %d", name, files, l.requests, inRow, want)
				}
			})
		}
	}
}

// TestPagesOfAnyKeys lists keys that defy guessing.
func TestPagesOfAnyKeys(t *testing.T) {
	r := seed.Rand(t)
	for range 60 {
		synctest.Test(t, func(t *testing.T) {
			l := &listed{pageKeys: 100 + r.IntN(50), seekless: r.IntN(10) == 0}
			letters := [][]rune{[]rune("01"), []rune("0123456789"), []rune("aZ9/-é世")}[r.IntN(3)]
			for range r.IntN(5000) {
				key := []rune("in/")
				for range 1 + r.IntN(14) {
					key = append(key, letters[r.IntN(1+r.IntN(len(letters)))])
				}
				l.keys = append(l.keys, string(key))
			}
			_, inRow := l.pages(t)
			if pages := len(l.keys)/l.pageKeys + 1; inRow > pages || l.requests > 2*pages+17 {
				t.Errorf("%d requests, %d in a row, for %d pages", l.requests, inRow, pages)
			}
		})
	}
}

// TestPagesInOtherOrders lists stores that break the order of bytes: one walks directories, so a/ precedes a-b/, and one ignores case.
func TestPagesInOtherOrders(t *testing.T) {
	list := func(rank func(string) string, files func() int, dirs ...string) {
		synctest.Test(t, func(t *testing.T) {
			l := &listed{pageKeys: 100, order: func(a, b string) int { return strings.Compare(rank(a), rank(b)) }}
			for _, dir := range dirs {
				for i := range files() {
					l.keys = append(l.keys, fmt.Sprintf("in/%s/%03d", dir, i))
				}
			}
			l.pages(t)
		})
	}
	r, walk := seed.Rand(t), strings.NewReplacer("/", "\x01").Replace
	list(walk, func() int { return 600 }, "1-", "2", "3") // the pager guesses keys in 2-/, whose pages are sorted but skip 2/
	for _, rank := range []func(string) string{walk, strings.ToLower} {
		for range 30 {
			list(rank, func() int { return []int{0, 50 * r.IntN(12), 1000}[r.IntN(3)] }, "1", "1-b", "2", "3", "a", "a-b", "B", "c")
		}
	}
}

// TestPagesOfOutputs lists many outputs. No part may be listed before its output's manifest, or in another request at the same time.
func TestPagesOfOutputs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &listed{pageKeys: 100}
		for out := range 30 {
			l.keys = append(l.keys, fmt.Sprintf("in/%02d/_SUCCESS", out))
			for i := range 149 {
				l.keys = append(l.keys, fmt.Sprintf("in/%02d/part-%05d", out, i))
			}
		}
		all, _ := l.pages(t)
		for out := range slices.Chunk(all, 150) {
			if manifest, last := out[0], out[149]; last.Version <= manifest.Version {
				t.Errorf("%s was listed at %s, and %s at %s", manifest.Key, manifest.Version, last.Key, last.Version)
			}
		}
	})
}

// TestFindInRow lists through the whole of package listing.
func TestFindInRow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &listed{pageKeys: 1000}
		for i := range 10_000 {
			l.keys = append(l.keys, fmt.Sprintf("in/%05d.json", i))
		}
		began := time.Now()
		_, found, err := listing.Find(t.Context(), []string{serve(l) + "in"})
		if inRow := time.Since(began) / time.Second; err != nil || found.Files != 10_000 || inRow > 3 {
			t.Errorf("%d files by %d requests in a row: %v", found.Files, inRow, err)
		}
	})
}

func bubble(t *testing.T, name string, f func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, f) })
}
