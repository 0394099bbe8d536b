package fileref

import (
	"errors"
	"net/url"
	"regexp"
	"strings"

	"fletch/fault"
)

// SingleWriter is the option by which a URL declares that only one job at a time writes there.
const SingleWriter = "single_writer"

// ErrIgnoresConditions is the result of probing a store whose URL lacks the option SingleWriter.
var ErrIgnoresConditions = fault.WithClass(fault.Permanent, errors.New("the store ignores the conditions of writes "+
	"(If-None-Match, If-Match), so overlapping jobs and retries can lose commits: use a store with conditional "+
	"writes or, if only one job at a time writes there, add the option single_writer=true to the URL of the output "+
	"or its catalog"))

// HasSingleWriter reports whether the options of a store declare a single writer.
func HasSingleWriter(options string) bool {
	values, err := url.ParseQuery(strings.TrimPrefix(options, "?"))
	return err == nil && values.Get(SingleWriter) == "true"
}

var singleWriterForm = regexp.MustCompile(`\?single_writer=\w+$|&single_writer=\w+|\bsingle_writer=\w+&`)

// WithoutSingleWriter returns a URL as it was before that option was added, which does not make it another output.
func WithoutSingleWriter(name string) string {
	if !strings.Contains(name, SingleWriter) { // the usual case, for which the expression is slow
		return name
	}
	return singleWriterForm.ReplaceAllString(name, "")
}
