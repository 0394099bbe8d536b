package contest

import (
	"strings"
	"testing"
)

func TestAnswer(t *testing.T) {
	const header = "key,sum,mean\n"
	judge := Answer{Want: result(t, ".csv", header+"a,1.50,0.3333333333333333\nb,2.00,4.0\n"), Floats: []string{"mean"}}
	for _, test := range []struct {
		parts []string
		want  string // in the error; empty for a correct result
	}{
		{[]string{header + "a,1.50,0.33333333333333337\n", header + "b,2.00,4\n"}, ""},
		{[]string{header + "a,1.50,0.333333\nb,2.00,4.000000\n"}, ""},
		{[]string{header + "a,1.50,0.333\nb,2.00,4\n"}, `the mean "0.333"`},
		{[]string{header + "a,1.50,0.3333334333333333\nb,2.00,4\n"}, "the mean"},
		{[]string{header + "a,1.50000000000001,0.333333\nb,2.00,4\n"}, "the sum"},
		{[]string{header + "b,2.00,4\na,1.50,0.333333\n"}, `the key "b", not "a"`},
		{[]string{"key,mean\na,0.333333\nb,4\n"}, "header is"},
		{nil, "0 rows, not 2"},
	} {
		err := judge.Check(result(t, ".csv", test.parts...))
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%q: error %v, want %q", test.parts, err, test.want)
		}
	}
}

func TestAnswerComparesTimes(t *testing.T) {
	judge := Answer{Want: result(t, ".csv", "at\n2013-07-14 10:00:00\n")}
	for text, same := range map[string]bool{"2013-07-14T10:00:00Z": true, "2013-07-14T10:00:00.000000": true, "2013-07-14T10:00:00.5Z": false, "soon": false} {
		if err := judge.Check(result(t, ".csv", "at\n"+text+"\n")); (err == nil) != same {
			t.Errorf("%s: error %v", text, err)
		}
	}
}
