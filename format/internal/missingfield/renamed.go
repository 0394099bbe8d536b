package missingfield

import (
	"fmt"
	"slices"
	"strings"
)

// maxListBytes limits the names in an error, so that its advice is not cut off.
const maxListBytes = 500

// absence is a required field that was not found.
type absence struct {
	path string
	in   *Fields // the struct that has the field
}

func (s *Fields) absences(prefix string) (all []absence) {
	for _, f := range s.fields {
		if f.required && !f.found {
			all = append(all, absence{prefix + f.name, s})
		}
		all = append(all, f.inner.absences(prefix+f.name+".")...)
	}
	return all
}

// unread returns the paths of the members that no field reads, the outer ones first.
func (s *Fields) unread(prefix string) (paths []string) {
	for _, name := range s.others {
		paths = append(paths, prefix+name)
	}
	for _, f := range s.fields {
		paths = append(paths, f.inner.unread(prefix+f.name+".")...)
	}
	return paths
}

// SeemsRenamed reports whether the input so far lacks a required field, and has a member that no field reads.
func (s *Fields) SeemsRenamed() bool {
	isMet := func(a absence) bool { return a.in.met }
	return slices.ContainsFunc(s.absences(""), isMet) && len(s.unread("")) > 0
}

// ReportRenamed calls failIfAll for each required field that was not found. The text is empty unless the input has the
// field's struct, and a member that may be the field under another name or in another place.
func (s *Fields) ReportRenamed(failIfAll func(topic, text string), advice string) {
	unread := s.unread("")
	for _, a := range s.absences("") {
		if !a.in.met || len(unread) == 0 {
			failIfAll(a.path, "")
			continue
		}
		failIfAll(a.path, fmt.Sprintf(`no record has the member "{topic}"; no field reads %s: `+
			"if one of these is meant, name it in the field's tag; if the member may be absent, "+
			"add omitempty to its json tag, or make the field a pointer%s", listNear(a.path, unread), advice))
	}
}

// listNear quotes as many paths as fit into a message, beginning with those in the same object as path.
func listNear(path string, paths []string) string {
	object := func(path string) string { return path[:strings.LastIndexByte(path, '.')+1] }
	isFar := func(other string) bool { return object(other) != object(path) }
	near := slices.DeleteFunc(slices.Clone(paths), isFar)
	far := slices.DeleteFunc(slices.Clone(paths), func(other string) bool { return !isFar(other) })
	var quoted []string
	size := 0
	for _, other := range slices.Concat(near, far) {
		name := fmt.Sprintf("%.*q", maxNameRunes, other)
		if size += len(name) + len(", "); size > maxListBytes {
			quoted = append(quoted, "...")
			break
		}
		quoted = append(quoted, name)
	}
	return strings.Join(quoted, ", ")
}
