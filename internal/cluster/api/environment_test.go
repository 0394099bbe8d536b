package api

import (
	"bytes"
	"strings"
	"testing"
)

func TestCheckEnvironment(t *testing.T) {
	const value = "open/sesame"
	for _, test := range []struct{ variables, secrets, arg, job, want string }{
		{variables: "A= PATH=/bin _b2=x=y", secrets: "KEY=" + value},
		{variables: "2A=x", want: "not the name"},
		{variables: "A-B=x", want: "not the name"},
		{variables: "=x", want: "not the name"},
		{variables: "LD_PRELOAD=x", want: "can't set"},
		{variables: "GOMEMLIMIT=1", want: "can't set"},
		{secrets: "FLETCH_SECRET=" + value, want: "can't set"},
		{variables: "KEY=x", secrets: "KEY=" + value, want: "twice"},
		{secrets: "KEY=" + value + "\x00", want: "zero byte"},
		{secrets: "KEY=abc", want: "fewer than 4"},
		{secrets: "KEY=" + strings.Repeat(value, 6000), want: "64 KiB"},
		{variables: strings.Repeat("A=x ", 257), want: "limit is 256"},
		{secrets: "KEY=" + value, arg: "--key=" + value, want: "arguments"},
		{secrets: "KEY=" + value, arg: "http://host/?key=open%2Fsesame", want: "arguments"},
		{secrets: "KEY=" + value, variables: "URL=x/" + value, want: "variables"},
		{secrets: "KEY=" + value, job: value, want: "plan"},
		{arg: "--password=" + value, job: value, want: `"--password=***" is also in the job's plan`},
		{variables: "WORD=" + value, job: value},
	} {
		r := &SubmitRequest{Args: []string{test.arg}, Graph: &Graph{Job: test.job},
			Environment: &Environment{Variables: bytes.Fields([]byte(test.variables)), Secrets: bytes.Fields([]byte(test.secrets))}}
		err := r.CheckEnvironment()
		if (err != nil) != (test.want != "") || err != nil && (!strings.Contains(err.Error(), test.want) || strings.Contains(err.Error(), value)) {
			t.Errorf("%.40q and %.40q: %v, want %q", test.variables, test.secrets, err, test.want)
		}
	}
}
