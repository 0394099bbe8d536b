// Package names has the rule, common to all formats, for a fletch tag that is written like a json tag.
package names

import "strings"

// Fallback returns the name to look for when the input has no column of a field's name: "v" for "v,omitempty". A fletch tag is a plain name,
// commas included, so only the options of encoding/json are removed: "price, net" must never take the column "price". ok is false if the
// name has no such options, or nothing else.
func Fallback(name string) (_ string, ok bool) {
	for {
		i := strings.LastIndexByte(name, ',')
		if option := name[i+1:]; i < 0 || option != "omitempty" && option != "omitzero" && option != "string" {
			return name, ok && name != ""
		}
		name, ok = name[:i], true
	}
}

// Matches reports whether a field may take a column: their names differ only in case, or in the options that Fallback removes.
func Matches(field, column string) bool {
	plain, ok := Fallback(field)
	return strings.EqualFold(field, column) || ok && strings.EqualFold(plain, column)
}
