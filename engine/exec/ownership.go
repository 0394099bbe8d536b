package exec

// Ownership says who else uses the slices, maps and pointers' targets of records. The values are in increasing order of
// restriction. See "Ownership" in the package's comment.
type Ownership uint8

// The values of Ownership.
const (
	// Owned records have been decoded or copied for one operator, which may change and keep them.
	Owned Ownership = iota
	// Returned records are results of a function, which may use their memory again in its next call. An operator may
	// change them, but not keep them.
	Returned
	// Lent records are still in use: by the function that has emitted them, by another reader, or in a side input. An
	// operator may only read them.
	Lent
)

// Borrows reports whether a node of the running stage must not keep its records, which have the given type.
func (t *Task) Borrows(node int, typ *Type) bool { return typ.Clone != nil && t.inputs[node] != Owned }

// traceOwnership returns how each node of the stage gets its records. The stage lists inputs before their users.
func (l *linker) traceOwnership() map[int]Ownership {
	inputs := map[int]Ownership{}
	if l.task.Search != nil || l.task.Check { // these look at a record again after the stage has had it
		inputs[l.stage.Root] = Lent
	}
	for _, id := range l.stage.Nodes {
		op, results := l.program[id], inputs[id]
		if op.Changes && results == Lent && id != l.stage.Root {
			results = Owned // see owning
		}
		results = max(results, op.Results)
		for i, user := range l.users[id] {
			if i < len(l.users[id])-1 { // the last user gets the records when the others are done with them
				inputs[user] = Lent
			}
			inputs[user] = max(inputs[user], results)
		}
	}
	return inputs
}

// owning returns the stream that feeds a node with records that it may change. They are copies if the records are lent.
func (l *linker) owning(node int, typ *Type, to Stream) Stream {
	t, consume := l.task, to.Consume
	if !l.program[node].Changes || t.inputs[node] != Lent || typ.Clone == nil {
		return to
	}
	var copies vectorBuffer
	to.Consume = func(v Vector) bool {
		if v.Owned {
			return consume(v)
		}
		n := len(v.Rows)
		if n > copies.rows {
			copies = typ.newBuffer(n)
		}
		typ.CopyAll(copies.First, v.First, n)
		t.Enter(node)
		for i, row := range v.Rows {
			t.row = int(row)
			typ.Clone(copies.At(i))
		}
		more := consume(Vector{copies.First, v.Rows, true})
		typ.Clear(copies.First, n)
		return more
	}
	return to
}
