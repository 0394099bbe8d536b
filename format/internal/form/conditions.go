package form

import (
	"fmt"
	"reflect"

	"fletch/internal/base/plan/where"
)

// CheckConditions refuses conditions that would select other rows than they seem to: they see what a file stores, not what a field decodes.
func CheckConditions(conditions where.Tree, natural bool) error {
	f := columns{natural: natural}
	for _, c := range conditions.Leaves() {
		if c.Is == where.If {
			parameter := c.Func.Type().In(0)
			if conversion, _ := f.Conversion(parameter); conversion != nil {
				return fmt.Errorf("the condition on column %q has a function of %v, which is stored as %v: let it take that, or use engine.Filter",
					c.Column, parameter, conversion.As)
			}
		}
		for _, v := range c.Given {
			if stored, mistaken := f.stored(reflect.ValueOf(v)); mistaken {
				return fmt.Errorf("the condition on column %q has a %T that is stored as %v: compare with that, or use engine.Filter", c.Column, v, stored)
			}
		}
	}
	return nil
}

// stored reports whether a number is stored as another number, or a string as another string. The reader refuses other mismatches.
func (f columns) stored(v reflect.Value) (stored where.Value, mistaken bool) {
	if !v.IsValid() {
		return stored, false
	}
	given, ok := where.Underlying(v)
	conversion, _ := f.Conversion(v.Type())
	if !ok || conversion == nil {
		return stored, false
	}
	from, to := reflect.New(v.Type()), reflect.New(conversion.As)
	from.Elem().Set(v)
	err := conversion.Encode(from.UnsafePointer(), to.UnsafePointer())
	stored, ok = where.Underlying(to.Elem())
	return stored, err == nil && ok && (stored.Kind == where.Text) == (given.Kind == where.Text) && stored.String() != given.String()
}
