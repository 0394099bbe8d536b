package rerun

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"fletch/fault"
	"fletch/internal/base/plan"
)

func TestCommand(t *testing.T) {
	resume, unfinished, failed := &plan.ResumeError{Submitted: 7}, &plan.UnfinishedError{}, errors.New("failed")
	refused := fault.WithClass(fault.Permanent, failed)
	a, b := &plan.BusyError{Job: "a"}, &plan.BusyError{Job: "b"}
	for _, c := range []struct {
		results []error
		want    string
	}{
		{[]error{failed}, "{0 false} failed"},
		{[]error{resume, nil}, "{0 false} {7 false} <nil>"},
		{[]error{resume, resume}, "{0 false} {7 false} " + resume.Error()},
		{[]error{unfinished, resume, nil, nil}, "{0 false} {0 true} {7 true} {0 false} <nil>"},
		{[]error{resume, unfinished, nil, nil}, "{0 false} {7 false} {7 true} {0 false} <nil>"},
		{[]error{unfinished, failed}, "{0 false} {0 true} finish the commit of an earlier run: failed"},
		{[]error{unfinished, refused, nil}, "{0 false} {0 true} {0 false} <nil>"},
		{[]error{unfinished, refused, unfinished, refused}, "{0 false} {0 true} {0 false} {0 true} finish the commit of an earlier run: failed"},
		{[]error{resume, a, a, b, nil}, "{0 false} {7 false} a {0 false} {0 false} b {0 false} <nil>"},
	} {
		synctest.Test(t, func(t *testing.T) {
			got, results := "", c.results
			command := Command{Waiting: func(reason string) { got += strings.Fields(reason)[1] + " " }}
			err := command.repeat(t.Context(), func(next try) (err error) {
				got += fmt.Sprint(next, " ")
				err, results = results[0], results[1:]
				return err
			})
			if got += fmt.Sprint(err); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}
