package jsontext

// TakeUnread returns the paths of some members that no field has, in the records since its last call. It is empty only
// if there were none.
func (r *Records) TakeUnread() []string { return takeUnread(r.record, "") }

// TakeUnread is like that of Records.
func (p *Parser) TakeUnread() []string { return takeUnread(p.column, "") }

func takeUnread(c column, prefix string) (paths []string) {
	switch c := c.(type) {
	case *nulls:
		return takeUnread(c.value, prefix)
	case *box:
		return takeUnread(c.column, prefix)
	case *elements:
		return takeUnread(c.element, prefix)
	case *members:
		for _, name := range c.others {
			paths = append(paths, prefix+name)
		}
		c.others, c.names = nil, c.names[:0] // an expected name would not be noted again
		for i := range c.fields {
			paths = append(paths, takeUnread(c.fields[i].column, prefix+c.fields[i].name+".")...)
		}
	}
	return paths
}
