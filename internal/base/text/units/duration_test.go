package units

import "testing"

func TestDuration(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{Duration(0), "0 s"},
		{Duration(-1), "0 s"},
		{Duration(0.0001), "<1 ms"},
		{Duration(0.001), "1 ms"},
		{Duration(0.340), "340 ms"},
		{Duration(0.9994), "999 ms"},
		{Duration(0.9995), "1.0 s"},
		{Duration(12.34), "12.3 s"},
		{Duration(59.94), "59.9 s"},
		{Duration(59.95), "1m00s"},
		{Duration(72.4), "1m12s"},
		{Duration(3599.4), "59m59s"},
		{Duration(3599.5), "1h00m"},
		{Duration(7500), "2h05m"},
		{Duration(360000), "100h00m"},
	} {
		if c.got != c.want {
			t.Errorf("%q, want %q", c.got, c.want)
		}
	}
}
