package render

import "testing"

func TestUnits(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{speed(1_203_000_000, 12.34), "97.5 MB/s"},
		{speed(4_000_000_000, 1), "4000 MB/s"},
		{speed(1, 1), "0.0 MB/s"},
		{speed(0, 1), ""},
		{speed(1, 0), ""},
		{exact(0), "0"},
		{exact(999), "999"},
		{exact(1000), "1,000"},
		{exact(-100), "-100"},
		{exact(-1000), "-1,000"},
		{exact(1234567), "1,234,567"},
	} {
		if c.got != c.want {
			t.Errorf("%q, want %q", c.got, c.want)
		}
	}
}
