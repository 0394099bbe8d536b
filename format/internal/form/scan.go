package form

import (
	"reflect"
	"slices"

	"fletch/engine"
	"fletch/format/source"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

// Scan is engine.From for a format that stores columns, and so is cheap to read again. Unless reading runs code of the job, it tells the
// planner that it may repeat the scan. conditions are those that the reader checks, and set has the source's options.
func Scan[T any, O ~source.Option](job *engine.Job, in Source, conditions where.Tree, set []O) engine.Dataset[T] {
	out := engine.From(job, engine.Source[T](in))
	program := job.Program()
	node := &program[len(program)-1].Node
	if !hasFunction(conditions) && !decodesByJob(reflect.TypeFor[T](), source.IsNatural(set...)) {
		node.Role = plan.RolePlainScan
	}
	selective := slices.DeleteFunc(slices.Clone(conditions.Parts), func(c where.Tree) bool { return c.Is == where.NotEqual })
	node.Lenient = node.Reduces - uint8(min(len(selective), int(node.Reduces))) // Reduces counts only the first few conditions
	return out
}

func hasFunction(conditions where.Tree) bool {
	return slices.ContainsFunc(conditions.Leaves(), func(c where.Tree) bool { return c.Is == where.If })
}

// decodesByJob reports whether a part of a record is decoded by its methods or by a registered codec. RowCodec.Converts can't tell,
// because it also counts Fletch's own conversions, such as that of a map.
func decodesByJob(t reflect.Type, natural bool) (found bool) {
	_, err := batch.RowCodecIn(t, record{Form: watched{columns{natural: natural}, &found}, typ: t})
	return found || err != nil
}

// watched is a form that notes whether it has returned a conversion that is not Fletch's own.
type watched struct {
	convert.Form
	found *bool
}

func (w watched) Conversion(t reflect.Type) (*convert.Conversion, convert.Form) {
	c, stored := w.Form.Conversion(t)
	if c != nil && c != anyInColumn && c != rawMessageInColumn {
		*w.found = true
	}
	return c, stored
}

func (w watched) Members(t reflect.Type) ([]convert.Member, bool) {
	members, ok := w.Form.Members(t)
	for i := range members {
		members[i].Form = watched{members[i].Form, w.found}
	}
	return members, ok
}
