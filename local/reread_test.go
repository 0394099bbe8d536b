package local_test

import (
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
)

func TestRereadIsChecked(t *testing.T) {
	s := newStamped(t)
	_, err := s.try(2020, local.Config{Reread: true})
	faulttest.Want(t, err, fault.Permanent, "--reread is for runs with --id")
	_, err = s.try(2020, local.Config{Reread: true, Adopt: true, RunID: "first"})
	faulttest.Want(t, err, fault.Permanent, "choose one of them")
	s.succeed(2020, local.Config{Reread: true, RunID: "first"}, "2020")
}
