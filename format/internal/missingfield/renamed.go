package missingfield

import (
	"fmt"
	"slices"
	"strings"
)

// unread returns the paths of the members that no field reads, the outer ones first.
func (s *Fields) unread() (paths []string) {
	for _, name := range s.others {
		paths = append(paths, s.prefix+name)
	}
	for _, f := range s.fields {
		paths = append(paths, f.inner.unread()...)
	}
	return paths
}

// SeemsRenamed reports whether ReportRenamed would give a reason to fail if the input ended here.
func (s *Fields) SeemsRenamed() (seems bool) {
	s.ReportRenamed(func(_, text string) { seems = seems || text != "" }, "")
	return seems
}

// ReportRenamed calls failIfAll for each required field that was not found. The text is empty unless the input has the
// field's struct, and a member that may be the field under another name or in another place.
func (s *Fields) ReportRenamed(failIfAll func(topic, text string), advice string) {
	unread := s.unread()
	s.eachAbsent(func(in *Fields, f field) {
		switch {
		case !f.required:
		case in.met && len(unread) > 0:
			isNear := func(path string) bool { return strings.HasPrefix(path, in.prefix) }
			nearFirst := slices.Concat(in.unread(), slices.DeleteFunc(slices.Clone(unread), isNear))
			failIfAll(in.prefix+f.name, fmt.Sprintf(`no record has the member "{topic}"; no field reads %s: `+
				"if one of these is meant, name it in the field's tag; if the member may be absent, "+
				"add omitempty to its json tag, or make the field a pointer%s",
				listAtMost(nearFirst, len(unread)), advice))
		default:
			failIfAll(in.prefix+f.name, "")
		}
	})
}
