package object

import "fletch/storage/internal/glob"

// markers finds the empty objects that stand for directories. Some tools write p=1 beside p=1/a.parquet, without a slash at the end. It has the
// key of each empty object, and whether there is an object below it.
type markers map[string]bool

// note looks at the next object of a listing. A marker comes before the objects below it.
func (m markers) note(o Object) {
	for i := 0; len(m) > 0 && i < len(o.Key); i++ {
		if o.Key[i] == '/' {
			if _, empty := m[o.Key[:i]]; empty {
				m[o.Key[:i]] = true
			}
		}
	}
	if o.Size == 0 {
		m[o.Key] = false
	}
}

// has reports whether an object is a marker: it has objects below it, or a name such as day=3 or price=1.5. A name such as day=3.csv is that of a file.
func (m markers) has(o Object) bool {
	return o.Size == 0 && m[o.Key] || glob.IsMarker(o.Key, o.Size)
}
