package warcio

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/internal/input/inputtest"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/local"
)

// A member that is cut or changed at any byte never gives a wrong record, and its loss is an error.
func TestDamageAtEveryByte(t *testing.T) {
	want := []string{"first", "second"}
	for _, pack := range []func(testing.TB, string) string{gz, func(_ testing.TB, text string) string { return text }} {
		first, second := pack(t, resources(want[0])), pack(t, resources(want[1]))
		check := func(at int, damaged string, least int) {
			got, err := contentsOf(t, 64, inputtest.Ample(), first+damaged)
			if len(got) < least || !slices.Equal(got, want[:len(got)]) || err == nil && len(got) < 2 {
				t.Errorf("at byte %d of %.4q: got %q, %v", at, second, got, err)
			}
		}
		for at := 1; at < len(second); at++ {
			if check(at, second[:at], 1); second[0] != 'W' {
				check(at, second[:at]+string([]byte{second[at] ^ 4})+second[at+1:], 0)
			}
		}
	}
}

func TestQuarantine(t *testing.T) {
	in, lost := t.TempDir(), gz(t, resources("lost"))
	for i, text := range []string{
		gz(t, resources("cut")) + lost[:20],
		gz(t, resources("checksum")) + lost[:len(lost)-1] + "x" + lost,
		gz(t, resources("length")+strings.Replace(resources("lost", "next"), ": 4", ": 2", 1)),
		resources("plain") + "WARC/1",
		resources("before", strings.Repeat("long", 1000), "after"),
	} {
		os.WriteFile(filepath.Join(in, fmt.Sprint(i)), []byte(text), 0o644)
	}
	for want, option := range map[string]Option{
		"length next before after":                    nil,
		"cut checksum length next plain before after": source.KeepBeforeDamage(),
	} {
		job, out := engine.NewJob("test"), filepath.Join(t.TempDir(), "out")
		textio.Write(engine.Map(Read(job, in, option), func(r Record) string { return r.Content }), out)
		result, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 5, MaxLineBytes: 2000})
		text, _ := os.ReadFile(filepath.Join(out, "part-00000.txt"))
		if err != nil || result.FailedRecords != 5 || !slices.Equal(strings.Fields(string(text)), strings.Fields(want)) {
			t.Errorf("got %q with %d failures, %v; want %q", text, result.FailedRecords, err, want)
		}
	}
}

func TestWarnings(t *testing.T) {
	in := filepath.Join(t.TempDir(), "in")
	short := strings.Replace(record("metadata", "a\n"), ": 2\r", ": 1\r", 1)
	long := strings.Replace(record("request", "a"), ": 1", ": 2", 1)
	os.WriteFile(in, []byte(strings.Replace(resources("a"), "05-01", "03-65", 1)+short+long), 0o644)
	for typ, want := range map[string]string{
		"metadata": "may be too small", "request": "include the line ends",
		"resource": "no valid WARC-Date", "response": `one of the types ["response"]`,
	} {
		job := engine.NewJob("test")
		textio.Write(engine.Map(Read(job, in, Types(typ)), func(r Record) string { return r.Content }), in+typ)
		if result, err := local.Run(t.Context(), job, local.Config{}); err != nil || len(result.Warnings) != 1 || !strings.Contains(result.Warnings[0], want) {
			t.Errorf("got %q, %v; want %q", result.Warnings, err, want)
		}
	}
}
