package group

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/exec/mergesort"
	"fletch/engine/internal/layout"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/sorting"
)

// Grouper makes what calls a function with a key and its values in each input. The function passes its results to a feed.
type Grouper func(f *exec.Feed) (call func(key unsafe.Pointer, left, right Values))

// Operator is an operator that calls a function with each key and its values. The records of its inputs are KVs. The values come in the order
// of the input. They can be ranged over once, before the function returns. If the task's share cannot hold all records, they stream from
// disk.
type Operator struct {
	Node int
	In   []*keyed.Side // one or two
	Out  *exec.Type
	Call Grouper
	// Ordered makes keys come in increasing order. Otherwise they come in the order of their hashes, which is the same in every run.
	Ordered bool
}

// Run groups one partition of each input.
func (g *Operator) Run(t *exec.Task, to exec.Stream, srcs ...exec.Source) error {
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
func (g *Operator) RunSorted(t *exec.Task, to exec.Stream, src exec.Source, order exec.SortKey) error {
	in := g.In[0]
	prefix := in.RowKeyer.AppendPart
	key := func(dst []byte, rec unsafe.Pointer) []byte { return order(prefix(dst, rec), rec) }
	return sorting.WithSorted(t, g.Node, src, in.Type, key, prefix, func(records mergesort.Cursor) error {
		groups, err := newGroupStream(t, in.Type, records, prefix)
		if err != nil {
			return err
		}
		return g.feed(t, groups, new(groupStream), to)
	})
}

// feed calls the function with the groups of two streams, and with groups of equal keys together.
func (g *Operator) feed(t *exec.Task, lefts, rights *groupStream, to exec.Stream) error {
	keyType := layout.Of(g.In[0].Fields[0].Type)
	key := keyType.Make(1).First
	t.SetKey(func() any { return keyType.Interface(key) })
	out := exec.NewFeed(t, g.Node, "yield", g.Out, to)
	call := g.Call(out)
	for lefts.more || rights.more {
		t.Advance()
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
		out.Begin()
		if call(key, left, right); !out.End() {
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
	out.Flush()
	return nil
}
