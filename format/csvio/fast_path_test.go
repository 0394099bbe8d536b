package csvio

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"fletch/test/seed"
)

// scanned is what a scan finds.
type scanned struct {
	end    int
	wrong  *badRecord
	starts []uint32
	spans  [][]span
}

func newScanned(s *scanner, end int, wrong *badRecord) scanned {
	found := scanned{end, wrong, s.starts[:s.rows], nil}
	for _, spans := range s.spans {
		found.spans = append(found.spans, spans[:s.rows])
	}
	return found
}

// checkScan compares a scan with one that looks at one record after the other.
func checkScan(t interface {
	Helper()
	Fatalf(string, ...any)
}, text []byte, wanted []int, limit int, set ...Option) {
	t.Helper()
	scan := func(records func(s *scanner, text []byte) (int, *badRecord)) scanned {
		s := newScanner(&settings{options: newOptions("", set), maxLine: fastPathBytes}, slices.Max(wanted)+1)
		s.wanted = wanted
		end, wrong := records(s, pad(append(make([]byte, 0, len(text)+padding), text...)))
		return newScanned(s, end, wrong)
	}
	have := scan(func(s *scanner, text []byte) (int, *badRecord) { return s.scan(text, limit, false) })
	want := scan(func(s *scanner, text []byte) (end int, wrong *badRecord) {
		for end < min(limit, len(text)) {
			if s.rows == len(s.starts) {
				s.grow()
			}
			next, wrong := s.record(text, end, false)
			if next < 0 || wrong != nil {
				return end, wrong
			}
			end = next
		}
		return end, nil
	})
	if !reflect.DeepEqual(have, want) {
		t.Fatalf("columns %d, limit %d, text of %d bytes: %.300q\nhave %.300v\nwant %.300v", wanted, limit, len(text), text, have, want)
	}
}

// TestFastPath scans random texts. Most of their lines are plain.
func TestFastPath(t *testing.T) {
	r := seed.Rand(t)
	odd := []string{"\n", "\r\n", "a\n", "a,b\n", ",,,,,,,\n", "\ufeffa,b,c\n", "\"a\",b,c\n", "a,\"b\nb\",c\n", "a\nb,c,d,e\n", "a,b\"\",c\n", "a,b,\"c\"\r\n", "\",b,\"\n", "a,\"b\",c\"\n", "a,b\",\"c\n", "#a,b,c\n"}
	for range seed.Cases(2000) {
		wanted := [][]int{{0, 1, 2}, {ignored, 0, ignored}, {ignored, ignored, 0}, {1, ignored, 0}, {0, 1, surplus}, {0, surplus, surplus}, {0}, {0, 1}}[r.IntN(8)]
		quote := r.IntN(8) // a bit for each column in quotes
		var text []byte
		for rows := r.IntN(1 + 1000>>r.IntN(10)); rows > 0; rows-- {
			if r.IntN(500) == 0 {
				text = append(text, odd[r.IntN(len(odd))]...)
				continue
			}
			for column, cell := range wanted {
				if column > 0 {
					text = append(text, ',')
				}
				field := "1234567890"[:r.IntN(10)]
				if cell == surplus && r.IntN(1000) > 0 {
					field = ""
				}
				if quote>>column&1 != 0 {
					field = `"` + field + [...]string{"", ",,", "\n", `""`}[max(r.IntN(1000)-996, 0)] + `"`
				}
				text = append(text, field...)
			}
			text = append(text, [...]string{"\n", "\n", "\r\n", "\r\r\n"}[r.IntN(4)]...)
		}
		limit := len(text) + 1 - r.IntN(len(text)+1)>>r.IntN(10)
		checkScan(t, text, wanted, limit)
		checkScan(t, text, wanted, limit, NoQuotes())
		checkScan(t, text, wanted, limit, Comment('#'))
		checkScan(t, bytes.ReplaceAll(text, []byte{','}, []byte{'\t'}), wanted, limit, Delimiter('\t'))
	}
}

func FuzzScan(f *testing.F) {
	f.Add([]byte("a,b,c\nd,,e\r\n"), uint8(0))
	f.Add([]byte("a\nb,c,d,e\n,,\n"), uint8(3))
	f.Add([]byte("a,\"b\",c\n\"\"\"\",,"), uint8(1))
	f.Fuzz(func(t *testing.T, text []byte, limit uint8) {
		checkScan(t, text, []int{0, ignored, 1}, len(text)-int(limit))
		checkScan(t, text, []int{0, surplus}, len(text)-int(limit))
	})
}
