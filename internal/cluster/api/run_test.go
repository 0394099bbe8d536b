package api

import (
	"slices"
	"strings"
	"testing"
)

func TestListingKeepsBoundedWarnings(t *testing.T) {
	result := &StepResult{
		Listing:  &Listing{Progress: &RunProgress{}},
		Warnings: []string{"first", strings.Repeat("x", maxWarningBytes), "last"},
	}
	l, err := result.PlanListing()
	if err != nil || !slices.Equal(l.Progress.Warnings, []string{"first", "further warnings were left out"}) {
		t.Errorf("%.50q: %v", l.Progress.Warnings, err)
	}
}
