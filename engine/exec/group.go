package exec

import (
	"unsafe"

	"fletch/engine/exec/mergesort"
	"fletch/engine/internal/layout"
)

// Grouper makes what calls a function with a key and its values in each input. The function passes its results to a feed.
type Grouper func(f *Feed) (call func(key unsafe.Pointer, left, right Values))

// Group is an operator that calls a function with each key and its values. The records of its inputs are KVs. The values come in the order
// of the input. They can be ranged over once, before the function returns. If the task's share cannot hold all records, they stream from
// disk.
type Group struct {
	Node int
	In   []*Side // one or two
	Out  *Type
	Call Grouper
	// Ordered makes keys come in increasing order. Otherwise they come in the order of their hashes, which is the same in every run.
	Ordered bool
}

// Run groups one partition of each input.
func (g *Group) Run(t *Task, to Stream, srcs ...Source) error {
	inputs := make([]*groupCollector, len(srcs))
	for i, src := range srcs {
		inputs[i] = newGroupCollector(t, g.Node, g.In[i], g.Ordered)
		defer inputs[i].release()
		if i > 0 {
			inputs[i].earlier = inputs[0]
		}
		if err := inputs[i].collect(src); err != nil {
			return err
		}
	}
	if err := reserveReading(t, inputs...); err != nil {
		return err
	}
	streams := [2]*groupStream{1: new(groupStream)}
	for i, in := range inputs {
		var err error
		if streams[i], err = in.open(); err != nil {
			return err
		}
	}
	if err := g.feed(t, streams[0], streams[1], to); err != nil {
		return err
	}
	for _, in := range inputs {
		in.drop()
	}
	return nil
}

// RunSorted is Run for one input whose values come in the order of a key, and in that of the input where it is equal. Keys come in
// increasing order.
func (g *Group) RunSorted(t *Task, to Stream, src Source, order SortKey) error {
	in := g.In[0]
	prefix := in.keyer.AppendPart
	key := func(dst []byte, rec unsafe.Pointer) []byte { return order(prefix(dst, rec), rec) }
	s := newSorter(t, g.Node, in.Type, key)
	defer s.release()
	if err := s.collect(src); err != nil {
		return err
	}
	var records mergesort.Cursor = &sorterCursor{sorter: s, key: prefix} // without a merge, nothing needs the rest of the keys
	if len(s.runs.all) == 0 {
		records.(*sorterCursor).rows = s.sorted()
	} else {
		open, err := s.open(key)
		if err != nil {
			return err
		}
		records = mergesort.NewMerger(open)
	}
	defer s.runs.drop()
	defer records.Close()
	groups, err := newGroupStream(t, in.Type, records, prefix)
	if err != nil {
		return err
	}
	return g.feed(t, groups, new(groupStream), to)
}

// feed calls the function with the groups of two streams, and with groups of equal keys together.
func (g *Group) feed(t *Task, lefts, rights *groupStream, to Stream) error {
	keyType := layout.Of(g.In[0].fields[0].Type)
	key := keyType.Make(1).First
	t.key, t.row = func() any { return keyType.Interface(key) }, -1
	out := newFeed(t, g.Node, "yield", g.Out, to)
	call := g.Call(out)
	for lefts.more || rights.more {
		t.advance()
		order := compareStreams(lefts, rights)
		var left, right Values
		if order >= 0 {
			keyType.Copy(key, rights.records.Record())
			right = rights.values()
		}
		if order <= 0 {
			keyType.Copy(key, lefts.records.Record())
			left = lefts.values()
		}
		out.begin()
		if call(key, left, right); !out.end() {
			return nil
		}
		for _, v := range [...]Values{right, left} {
			if v.stream == nil {
				continue
			}
			if err := v.stream.next(); err != nil {
				return err
			}
		}
	}
	out.flush()
	return nil
}
