package oracle

import (
	"slices"
	"strings"
)

// permitted has a phrase of each warning that a command may print. None of them excuses wrong rows.
var permitted = []string{
	// A fault, or another job, holds it up.
	"waiting ",
	"trying again",
	"an attempt failed",
	"could not remove all intermediate data",
	"their temporary files or tables could not be removed",

	// It continues an earlier run, or leaves one alone.
	"this job resumes",
	"this job completes the commit of",
	"keep other records",
	"reads all that is there now",
	"stays as it is, because another run has replaced it",
	"has staged records that this job does not commit",

	// It explains what a flag does.
	"--resume has no effect",
	"this run can't be resumed",
	"--adopt skips",
	"because they change or delete rows",
}

func isPermitted(warning string) bool {
	return slices.ContainsFunc(permitted, func(phrase string) bool { return strings.Contains(warning, phrase) })
}
