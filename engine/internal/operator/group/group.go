package group

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/layout"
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
	// Serial has the form of each input whose values are serialized. Its side is that of the moved records then.
	Serial [2]*exec.Serial
	// Ordered makes keys come in increasing order. Otherwise they come in the order of their hashes, which is the same in every run.
	Ordered bool
	// Callback is the name of the function that takes the results, for messages.
	Callback string
}

// Run groups one partition of each input.
func (g *Operator) Run(t *exec.Task, to exec.Stream, srcs ...exec.Source) error {
	return g.run(t, to, srcs, held.Order{})
}

// RunSorted is Run for one input whose values come in the order of a key, and in that of the input where it is equal.
// Keys come in increasing order.
func (g *Operator) RunSorted(t *exec.Task, to exec.Stream, src exec.Source, order held.Order) error {
	return g.run(t, to, []exec.Source{src}, order)
}

func (g *Operator) run(t *exec.Task, to exec.Stream, srcs []exec.Source, order held.Order) error {
	inputs := make([]*groupCollector, len(srcs))
	for i, src := range srcs {
		inputs[i] = newGroupCollector(t, g.Node, g.In[i], g.Ordered, order)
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
	anyOrder := len(inputs) == 1 && t.AnyOrder() && t.MaxFailed == 0 // the order shows in the list of failed records
	streams := [2]*groupStream{1: new(groupStream)}
	for i, in := range inputs {
		cursor, err := in.open(anyOrder)
		if err != nil {
			return err
		}
		streams[i] = newGroupStream(t, g.In[i].Type, g.Serial[i], cursor)
	}
	g.feed(t, streams[0], streams[1], order.Key == nil, to)
	for _, in := range inputs {
		in.drop()
	}
	return nil
}

// results is the feed of the stage's root. It lasts as long as the stage's run, which may group many partitions.
type results struct{ *exec.Feed }

// feed calls the function with the groups of two streams, and with groups of equal keys together. Equal keys may differ,
// as -0 and 0 do. The function gets their normal form if normalise is set, and otherwise the key of the first record.
// Its times always have the zones of the first record.
func (g *Operator) feed(t *exec.Task, lefts, rights *groupStream, normalise bool, to exec.Stream) {
	keyType, keyer := layout.Of(g.In[0].Fields[0].Type), g.In[0].RowKeyer.Clone()
	key, keyZones := keyType.Make(1).First, keyer.Zones()
	t.SetKey(func() any { return keyType.Interface(key) })
	out := exec.StateOf[results](t.RunState())
	if out.Feed == nil {
		out.Feed = exec.NewFeed(t, g.Node, g.Callback, g.Out, to)
	}
	call := g.Call(out.Feed)
	if filter := exec.NewGroupFilter(t, keyer); filter != nil {
		call = filtered(filter, call)
	}
	for !lefts.ended() || !rights.ended() {
		t.Advance()
		order := compareStreams(lefts, rights)
		var left, right Values
		if order >= 0 {
			keyType.Copy(key, rights.first[0])
			right = rights.values()
		}
		if order <= 0 {
			keyType.Copy(key, lefts.first[0])
			left = lefts.values()
		}
		if normalise && !keyer.Exact() {
			encoded, zones := string(keyer.Append(nil, key)), keyZones.Of(key)
			keyType.Clear(key, 1)
			if len(zones) > 0 {
				keyZones.Decode(encoded, zones, key)
			} else {
				keyer.DecodeAll([]string{encoded}, key, 0)
			}
		}
		out.Begin()
		if call(key, left, right); !out.End() {
			return
		}
		if right.Exists() {
			rights.next()
		}
		if left.Exists() {
			lefts.next()
		}
	}
	out.Flush()
	t.SetKey(nil)
}

// filtered returns call for the groups that a filter lets pass.
func filtered(
	filter *exec.GroupFilter, call func(unsafe.Pointer, Values, Values),
) func(unsafe.Pointer, Values, Values) {
	return func(key unsafe.Pointer, left, right Values) {
		size := func() int64 { return left.drain() + right.drain() }
		filter.Pass(key, func() { call(key, left, right) }, size)
	}
}
