package units

import (
	"math"
	"testing"
)

func TestFormats(t *testing.T) {
	for _, test := range []struct {
		n                    int64
		bytes, memory, count string
	}{
		{0, "0 B", "0 B", "0"},
		{999, "999 B", "999 B", "999"},
		{1000, "1.0 kB", "1000 B", "1.0 k"},
		{-1536, "-1.5 kB", "-1.5 KiB", "-1.5 k"},
		{99_950, "100 kB", "97.6 KiB", "100 k"},
		{999_500, "1.0 MB", "976 KiB", "1.0 M"},
		{1<<20 - 1, "1.0 MB", "1.0 MiB", "1.0 M"},
		{256 << 20, "268 MB", "256 MiB", "268 M"},
		{math.MaxInt64, "9.2 EB", "8.0 EiB", "9.2 E"},
		{math.MinInt64, "-9.2 EB", "-8.0 EiB", "-9.2 E"},
	} {
		if got, want := [3]string{Bytes(test.n), Memory(test.n), Count(test.n)}, [3]string{test.bytes, test.memory, test.count}; got != want {
			t.Errorf("%d: got %q, want %q", test.n, got, want)
		}
	}
}

func TestPlural(t *testing.T) {
	got := [...]string{Plural(0, "row"), Plural(1, "row"), Plural("1", "row"), Plural("12.3 M", "row")}
	if want := [...]string{"0 rows", "1 row", "1 row", "12.3 M rows"}; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestList(t *testing.T) {
	for n, want := range []string{"", "a", "a, b", "a, b and 1 more"} {
		if got := List([]string{"a", "b", "c"}[:n], 2); got != want {
			t.Errorf("%d names are %q, want %q", n, got, want)
		}
	}
}
