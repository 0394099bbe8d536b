package jsonio

import (
	"slices"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
)

func TestRecordsAt(t *testing.T) {
	path, both := []string{"data", "items"}, "["+line(1)+",\n"+indented(2, " ")+"]"
	for _, text := range []string{
		`{"data":{"items":` + both + `}}`,
		"\xef\xbb\xbf{\n \"items\" : [{\"N\":0}], \"x\": {\"data\": \"]}\\\"\"},\n \"d\\u0061ta\" :\n {\"n\": 1e3, \"items\": " + both + ", \"z\": [{}]},\n \"next\": null\n}\n",
		`{"data":{"items":[` + line(1) + "]}}\n" + `{"data":null}{"data":{"items":[]}},{"data":{"items":null}} {"data":{"items":[` + line(2) + "]}}",
		`[{"data":[{"items":[` + line(1) + `]},null,{"items":[` + line(2) + `]}]}]`,
	} {
		everyCut(t, text, path, outcome{numbers: []int{1, 2}})
	}
	everyCut(t, `{"data":{"items":[{"N":x},7,`+line(1)+`]}} {"data":{"items":{"N":0}}}{"error":1}`+"\nnoise {\n"+`{"data":{"items":`+both+`}}`, path,
		outcome{numbers: []int{1, 1, 2}, quarantined: []string{`{"N":x}`, "7", "", "", ""}})
}

// A wrapper that is cut off at any byte is a failed record. What precedes the cut is read.
func TestTruncatedWrapper(t *testing.T) {
	text := `{"a":{"b":1},"items":[` + line(1) + "," + line(2) + `],"z":"end"}`
	for n := 1; n < len(text); n++ {
		var want []int
		for _, number := range []int{1, 2} {
			if strings.Contains(text[:n], line(number)) {
				want = append(want, number)
			}
		}
		if got := readCut(t, text[:n], 1+n%5, []string{"items"}); !slices.Equal(got.numbers, want) || got.quarantined == nil {
			t.Errorf("%s: %#v", text[:n], got)
		}
	}
}

func TestErrorsOfRecordsAt(t *testing.T) {
	for text, words := range map[string][]string{
		"\n" + `{"events":[],"count":0}`: {` line 2 (byte 1), the object has no member "Records"`, `it has "events", "count"`},
		`{"Records":{"User":"a"}}`:       {`(byte 11), the value of "Records" is not an array`},
		`"text"`:                         {`line 1, the value is not an object with the member "Records"`},
		`{"Records":[],"a"`:              {"the file ends within its object"},
		`{"a":1,Records:[]}`:             {"(byte 7), a name in quotes is missing"},
		`{"Records":[{"N":1}]}`:          {"(byte 12), field User: it is missing"},
		strings.Repeat("[", 5000):        {"too many arrays and objects"},
	} {
		s := newTest()
		s.path = []string{"Records"}
		_, _, err := readFiles[event](t, s, storagetest.Put(t.Name(), []byte(text)))
		faulttest.Want(t, err, fault.User, words...)
	}
}

// A large wrapper takes no memory with the option. Without it, each error names the option.
func TestLargeWrapper(t *testing.T) {
	const advice = `jsonio.RecordsAt("data", "Records")`
	wrapper := func(n int) []byte {
		return []byte(`{"first":[{}],"data":{"Records":[` + strings.Repeat(`{"User":"a"},`, n) + `{"User":"b"}]},"last":"` + strings.Repeat("x", 10*n) + `"}`)
	}
	in := storagetest.Put("large", wrapper(300_000))
	s := newTest()
	s.path, s.memory, s.maxLine = []string{"data", "Records"}, &inputtest.Memory{Limit: 1 << 20}, 100
	if got, _, err := readFiles[event](t, s, in); err != nil || len(got) != 300_001 {
		t.Errorf("%d records, error %v", len(got), err)
	}
	_, _, err := readFiles[event](t, newTest(), in)
	faulttest.Want(t, err, fault.User, "--max-line", advice)
	s.path, s.maxLine = nil, 1<<30
	_, _, err = readFiles[event](t, s, in)
	faulttest.Want(t, err, fault.User, "--memory", advice)
	_, _, err = readFiles[event](t, newTest(), storagetest.Put("small", wrapper(2)))
	faulttest.Want(t, err, fault.User, "field User: it is missing", advice)
}
