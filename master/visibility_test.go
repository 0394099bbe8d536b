package master

import (
	"testing"

	"fletch/internal/base/auth/trust"
	"fletch/master/state"
)

// TestOwner lists the jobs of users whose names contain each other, as those in the certificates of an external CA may.
func TestOwner(t *testing.T) {
	for _, test := range []struct {
		role       trust.Role
		name, user string
		want       bool
	}{
		{trust.Submitter, "ann", "ann from 10.0.0.1", true},
		{trust.Submitter, "ann", "annie from 10.0.0.1", false},
		{trust.Submitter, "ann", "ann from accounting from 10.0.0.1", false},
		{trust.Submitter, "ann from accounting", "ann from accounting from 10.0.0.1", true},
		{trust.Submitter, "ann from accounting", "ann from 10.0.0.1", false},
		{trust.Submitter, "ann", "ann", false}, // nobody knows who that was
		{trust.Submitter, "", " from 10.0.0.1", false},
		{trust.Reader, "eve", "ann from 10.0.0.1", true},
		{trust.Anyone, "", "ann from 10.0.0.1", true},
	} {
		if got := maySee(trust.Identity{Role: test.role, Name: test.name}, &state.Job{User: test.user}); got != test.want {
			t.Errorf("%s %q may see a job of %q: %v", test.role, test.name, test.user, got)
		}
	}
}
