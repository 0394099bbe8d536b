package secretargs

import (
	"slices"
	"strings"
	"testing"
)

// The tests of package journal cover the rules of Mask.

func TestValues(t *testing.T) {
	args := strings.Fields("--password hunter2 --db=postgres://ann:s3cr3t@db/shop --auth 0123456789abcdef " +
		"--key country --key customer_id --use-keys=false --keys /data/keys.csv")
	want := []string{"hunter2", "s3cr3t", "0123456789abcdef"}
	if have := Values(args, "textio.Read /data/keys.csv"); !slices.Equal(have, want) {
		t.Errorf("%q, want %q", have, want)
	}
}

func TestRepeated(t *testing.T) {
	for _, test := range []struct {
		args, plan string
		want       int
	}{
		{"--n 1 --api-key Mv5xW2kp9R", "https://host/Mv5xW2kp9R/a.csv", 3},
		{"--db mysql://ann:hunter2@db", "mysql://ann:hunter2@db orders", 1},
		{"--input=https://host/a.csv?key=hunter2", "https://host/a.csv?key=hunter2", 0},
		{"--password Mv5xW2kp9R", "/data/a.csv", -1},
		{"--password postgres", "postgres://db/shop", -1},
		{"--key customer_id --keys /data/keys.csv", "customer_id /data/keys.csv", -1},
		{"--input https://host/a.csv?download=1", "https://host/a.csv?download=1", -1},
		{"--input /data/token=0123456789/10:00/a@b", "/data/token=0123456789/10:00/a@b", -1},
	} {
		if have := Repeated(strings.Fields(test.args), test.plan); have != test.want {
			t.Errorf("%s with the plan %s: %d, want %d", test.args, test.plan, have, test.want)
		}
	}
}
