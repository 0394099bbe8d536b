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

func TestOnlyTheCutRecordIsLost(t *testing.T) {
	const fragment = "WARC/1"
	in, job := filepath.Join(t.TempDir(), "in"), engine.NewJob("test")
	os.WriteFile(in, []byte(resources("a", "b")+fragment), 0o644)
	textio.Write(contentsIn(job, in, source.KeepBeforeDamage()), in+".out")
	result, err := local.Run(t.Context(), job, local.Config{MaxFailedRecords: 1})
	if err != nil || result.Lost.FileBytes != int64(len(fragment)) {
		t.Errorf("got %+v, %v", result.Lost, err)
	}
}

func TestTypeOfNoRecordWarns(t *testing.T) {
	in, job := filepath.Join(t.TempDir(), "in"), engine.NewJob("test")
	os.WriteFile(in, []byte(resources("a")), 0o644)
	textio.Write(contentsIn(job, in, Types("response")), in+".out")
	result, err := local.Run(t.Context(), job, local.Config{})
	if err != nil || len(result.Warnings) != 1 || !strings.Contains(result.Warnings[0], `one of the types ["response"]`) {
		t.Errorf("got %q, %v", result.Warnings, err)
	}
}

func contentsIn(job *engine.Job, pattern string, options ...Option) engine.Dataset[string] {
	return engine.Map(Read(job, pattern, options...), func(r Record) string { return r.Content })
}

func TestDoubtfulRecordsNeedLenient(t *testing.T) {
	for why, c := range map[string]struct{ record, content string }{
		"may be too small":      {strings.Replace(resources("b\n"), ": 2\r", ": 1\r", 1), "b"},
		"include the line ends": {strings.Replace(resources("b"), ": 1", ": 2", 1), "b\r"},
		"WARC-Date":             {strings.Replace(resources("b"), "05-01", "03-65", 1), "b"},
	} {
		in := filepath.Join(t.TempDir(), "in")
		os.WriteFile(in, []byte(resources("a")+c.record+resources("c")), 0o644)
		_, err := local.Collect(t.Context(), contentsIn(engine.NewJob("strict"), in))
		expectError(t, err, why)
		expectError(t, err, "warcio.Lenient()")
		got, err := local.Collect(t.Context(), contentsIn(engine.NewJob("lenient"), in, Lenient()))
		if err != nil || !slices.Equal(got, []string{"a", c.content, "c"}) {
			t.Errorf("%s: got %q, %v", why, got, err)
		}

		job := engine.NewJob("quarantine")
		textio.Write(contentsIn(job, in), in+".out")
		_, err = local.Run(t.Context(), job, local.Config{MaxFailedRecords: 1})
		if text, _ := os.ReadFile(in + ".out/part-00000.txt"); err != nil || string(text) != "a\nc\n" {
			t.Errorf("%s: got %q, %v", why, text, err)
		}
	}
}
