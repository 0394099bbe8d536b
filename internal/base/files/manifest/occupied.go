package manifest

import (
	"cmp"
	"fmt"
	"io/fs"
	"strings"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// Exists returns the error for an output that already exists. It matches fs.ErrExist, but its text says what to do.
// by is plan.Location.By of the job, whose author may expect --overwrite to spare the other partitions.
func Exists(path string, by []string) error {
	if len(by) > 0 {
		return fault.Permanentf("output directory %s already exists: to replace only the partitions that the job "+
			"writes, give the output the option sink.ReplacePartitions(); --overwrite deletes all partitions, "+
			"also those that the job does not write%.0w", path, fs.ErrExist)
	}
	return fault.Permanentf("output directory %s already exists: remove it, choose another, or replace it with "+
		"--overwrite%.0w", path, fs.ErrExist)
}

// MayNotChange returns the error for an existing output that a job can't replace or append to.
func MayNotChange(path string, mode plan.Mode, reason string) error {
	verb := [...]string{plan.Replace: "replace", plan.Append: "append to"}[mode]
	return fault.Permanentf("output %s exists, and the job may not %s it: %s", path, verb, reason)
}

// Foreign is such a reason: the output has something that no job has written.
func Foreign(path string) string {
	return path + " is not part of an output: move it away or choose another output"
}

// NotAnOutput is the reason if a job would replace a directory without a manifest.
const NotAnOutput = "it has no file " + Name + ", so it is not the output of a job: remove it or choose another output"

// CheckCompatible refuses to add parts to those of another format, or to mix parts with directories of parts: nothing could read them all.
func (m Manifest) CheckCompatible(path string, loc plan.Location) error {
	if loc.Mode != plan.Append || len(m.Parts) == 0 {
		return nil
	}
	there := m.Parts[0].Name
	if strings.HasSuffix(there, loc.Suffix) && strings.Contains(there, "/") == (len(loc.By) > 0) {
		return m.checkDialect(path, loc.Dialect)
	}
	return fault.WithClass(fault.Permanent, fmt.Errorf("output %s has parts such as %s: a job can only add parts of the same format, "+
		"and in directories of the same columns: choose another output", path, there))
}

// checkDialect refuses to add parts that need other options to be read than the present ones.
func (m Manifest) checkDialect(path, dialect string) error {
	if m.Dialect == dialect {
		return nil
	}
	const standard = "the format's defaults"
	return fault.Permanentf("output %s was written with %s, but the job would add parts with %s, "+
		"so they could not be read together: write them the same way, choose another output, "+
		"or first convert this one with sink.Replace() and sink.CopyOf",
		path, cmp.Or(m.Dialect, standard), cmp.Or(dialect, standard))
}

// ErrQuarantined refuses a copy in place that would remove quarantined records.
var ErrQuarantined = fault.WithClass(fault.Permanent, fmt.Errorf("replacing it would remove its %s: move that file away first", QuarantineName))

// Changed returns the error for an output that is not what it was when a job began to create or replace it.
func Changed(path string, mode plan.Mode) error {
	if mode == plan.Create {
		return Appeared(path)
	}
	return fault.WithClass(fault.Permanent, fmt.Errorf("%w since this one began, or it was restored, so %s was left "+
		"as it is: run the job again to replace what is there now", ErrConflict, path))
}

// Appeared returns the error for an output that did not exist when the job began, but does now.
func Appeared(path string) error {
	return fault.WithClass(fault.Permanent, fmt.Errorf("output directory %s appeared while the job ran; it was left as it is: remove it or choose another", path))
}
