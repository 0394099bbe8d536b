// Version 1.9 has neither Node.Role nor Location.Table, and goes by names instead. Its programs don't send these
// fields, its clients and masters drop them, and the JSON of a graph keeps the form of that release.

package plan

import (
	"cmp"
	"encoding/json"
	"strings"
)

// TableSuffix is the Location.Suffix by which version 1.9 recognises a table. No file can have it.
const TableSuffix = "/table"

var narrowRoles = map[string]Role{"Enumerate": RoleEnumerate, "Sample": RoleSample, "ProcessBatch": RoleBatches}

// RestoreRole sets Role and Sink.Table of a decoded node if they are missing.
func RestoreRole(n *Node) {
	n.Role = cmp.Or(n.Role, roleByName(n))
	if n.Sink != nil && n.Sink.Suffix == TableSuffix {
		n.Sink.Table = true
	}
}

func roleByName(n *Node) Role {
	name, part, _ := strings.Cut(n.Op, ".")
	switch isCall := name == "Call" || name == "CallBatch"; {
	case isCall && part == "failures":
		return RoleCallFailures
	case isCall && (part == "count" || part == "tally" || part == "check"):
		return RoleBookkeeping
	case n.Kind == Narrow:
		return narrowRoles[n.Op]
	case n.Kind == Exchange && n.Order == UsesOrder && strings.HasSuffix(n.Op, ".keep"):
		return RoleKeep
	}
	return 0
}

// UnmarshalJSON implements json.Unmarshaler.
func (n *Node) UnmarshalJSON(text []byte) error {
	type fields Node
	err := json.Unmarshal(text, (*fields)(n))
	RestoreRole(n)
	return err
}
