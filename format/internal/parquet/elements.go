package parquet

import (
	"errors"
	"fmt"
	"strings"
	"unsafe"
)

// maxLevels is how deep fields may be nested.
const maxLevels = 100

// element is a Node as files store it: a list in which the children of a group follow it.
type element struct {
	node     Node
	typed    bool
	children int32
}

func (d *decoder) schemaElement() (e element) {
	e.node.Column = -1
	converted := int32(-1)
	d.structure(func(id int) {
		switch id {
		case 1:
			e.node.Type, e.typed = Type(d.int32()), true
		case 2:
			e.node.Length = int32(d.count())
		case 3:
			e.node.Repetition = Repetition(d.int32())
		case 4:
			e.node.Name = string(d.binary())
		case 5:
			e.children = int32(d.count())
		case 6:
			converted = d.int32()
		case 7:
			e.node.Logical.Scale = d.int32()
		case 8:
			e.node.Logical.Precision = d.int32()
		case 9:
			e.node.ID, e.node.HasID = d.int32(), true
		case 10:
			scale, precision := e.node.Logical.Scale, e.node.Logical.Precision
			e.node.Logical = d.logical()
			if e.node.Logical.Kind == Plain {
				e.node.Logical = Logical{Kind: Unknown, Scale: scale, Precision: precision}
			}
		}
	})
	if l := &e.node.Logical; l.Kind == Plain || l.Kind == Unknown && converted >= 0 {
		l.convert(converted)
	}
	return e
}

// convert sets the logical type from the converted type of older files.
func (l *Logical) convert(converted int32) {
	simple := map[int32]LogicalKind{0: String, 1: Map, 2: Map, 3: List, 4: Enum, 5: Decimal, 6: Date, 19: JSON, 20: BSON, 21: Interval}
	switch {
	case converted == 7 || converted == 8:
		*l = Logical{Kind: Time, Nanos: []int64{1e6, 1e3}[converted-7], UTC: true}
	case converted == 9 || converted == 10:
		*l = Logical{Kind: Timestamp, Nanos: []int64{1e6, 1e3}[converted-9], UTC: true}
	case converted >= 11 && converted <= 18:
		*l = Logical{Kind: Integer, Bits: 8 << ((converted - 11) & 3), Signed: converted >= 15}
	default:
		l.Kind = simple[converted]
	}
}

// logical reads the LogicalType union. The ID of its only field is the kind.
func (d *decoder) logical() (l Logical) {
	d.structure(func(id int) {
		kinds := [...]LogicalKind{1: String, Map, List, Enum, Decimal, Date, Time, Timestamp, 10: Integer, Null, JSON, BSON, UUID, Float16, Variant}
		l.Kind = Unknown
		if id > 0 && id < len(kinds) && kinds[id] != Plain {
			l.Kind = kinds[id]
		}
		d.structure(func(id int) {
			switch {
			case l.Kind == Decimal && id == 1:
				l.Scale = d.int32()
			case l.Kind == Decimal && id == 2:
				l.Precision = d.int32()
			case (l.Kind == Time || l.Kind == Timestamp) && id == 1:
				l.UTC = d.bool()
			case (l.Kind == Time || l.Kind == Timestamp) && id == 2:
				l.Nanos = d.unit()
			case l.Kind == Integer && id == 1:
				l.Bits = int8(d.int32())
			case l.Kind == Integer && id == 2:
				l.Signed = d.bool()
			}
		})
	})
	if (l.Kind == Time || l.Kind == Timestamp) && l.Nanos == 0 {
		d.fail(errors.New("a time has no known unit"))
	}
	return l
}

func (d *decoder) unit() (nanos int64) {
	d.structure(func(id int) {
		if id >= 1 && id <= 3 {
			nanos = [...]int64{1e6, 1e3, 1}[id-1]
		}
	})
	return nanos
}

// schema reads the list of elements and returns the root, and the number of columns.
func (d *decoder) schema(hold func(bytes int64) error) (root *Node, columns int) {
	var elements []element
	d.list(func() {
		if len(elements) == cap(elements) {
			if err := hold(int64(max(len(elements), 64)) * int64(unsafe.Sizeof(element{})+unsafe.Sizeof(&Node{}))); err != nil {
				d.fail(err)
				return
			}
		}
		elements = append(elements, d.schemaElement())
	})
	if d.err != nil || len(elements) == 0 || elements[0].typed {
		d.fail(errors.New("the schema has no root"))
		return nil, 0
	}
	t := &tree{elements: elements}
	root = &elements[0].node
	root.Repetition = Required
	t.at = 1
	if err := t.group(&elements[0], 0); err != nil {
		d.fail(err)
	}
	if t.at != len(elements) {
		d.fail(errors.New("the schema has fields outside of its root"))
	}
	return root, t.columns
}

// tree makes the tree of the elements.
type tree struct {
	elements []element
	at       int
	columns  int
	path     []string
}

func (t *tree) group(e *element, levels int) error {
	parent := &e.node
	if levels > maxLevels {
		return errors.New("the fields of the schema are nested too deep")
	}
	for range e.children {
		if t.at == len(t.elements) {
			return errors.New("the schema lacks fields")
		}
		child := &t.elements[t.at]
		n := &child.node
		t.at++
		t.path = append(t.path, n.Name)
		n.MaxDef, n.MaxRep = parent.MaxDef, parent.MaxRep
		switch n.Repetition {
		case Required:
		case Repeated:
			n.MaxRep++
			n.MaxDef++
		case Optional:
			n.MaxDef++
		default:
			return fmt.Errorf("the field %s is neither required nor optional nor repeated", strings.Join(t.path, "."))
		}
		if child.typed {
			if child.children > 0 || n.Type < Boolean || n.Type > FixedLenByteArray || n.Type == FixedLenByteArray && n.Length == 0 {
				return fmt.Errorf("the column %s has a type that makes no sense", strings.Join(t.path, "."))
			}
			n.Column = t.columns
			t.columns++
		} else if err := t.group(child, levels+1); err != nil {
			return err
		}
		parent.Children = append(parent.Children, n)
		t.path = t.path[:len(t.path)-1]
	}
	return nil
}
