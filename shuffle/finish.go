package shuffle

// finish packs what the buffers hold and moves all frames to their final place.
func (w *Writer) finish() (*output, error) {
	for _, p := range w.ports {
		if err := p.flush(); err != nil {
			return nil, err
		}
		w.store.spare.put(p.schema, p.buffer)
	}
	if !w.store.config.Durable && !w.spilled && len(w.arena) == 0 {
		return w.inMemory(), nil
	}
	chunks, end := w.segment()
	chunks = append(chunks, w.layout().encode(end))
	if err := w.place(chunks); err != nil {
		return nil, err
	}
	start := w.c.Clock()
	if err := w.do(func() error { return w.file.commit(chunks) }); err != nil {
		return nil, err
	}
	w.releaseBudget()
	if w.file.placed != nil {
		return &output{file: FileIn(w.attempt, w.file.placed)}, nil
	}
	w.wrote(start)
	return &output{file: w.store.fileAt(w.attempt, w.file.final)}, nil
}

// place asks for memory that outlives the process, if the output has to outlive it and is not in a file yet.
func (w *Writer) place(chunks [][]byte) error {
	config := &w.store.config
	if !config.Durable || config.Place == nil || w.spilled {
		return nil
	}
	f, err := config.Place(w.c, w.attempt, totalBytes(chunks))
	if err == nil && f != nil {
		w.file.place(f)
	}
	return err
}

func (w *Writer) layout() *layout {
	l := &layout{attempt: w.attempt}
	for _, p := range w.ports {
		x := exchangeLayout{exchange: p.exchange}
		for i := range p.blocks {
			x.partitions = append(x.partitions, p.blocks[i].extents)
		}
		l.exchanges = append(l.exchanges, x)
	}
	return l
}

// inMemory returns the output of a Writer that spilled nothing. It takes over the budget that the Writer holds.
func (w *Writer) inMemory() *output {
	out := &output{held: w.held, memory: map[int][]memoryBlock{}}
	for _, p := range w.ports {
		blocks := make([]memoryBlock, len(p.blocks))
		for i := range blocks {
			blocks[i] = memoryBlock{frames: p.blocks[i].frames, rows: p.blocks[i].frameRows}
		}
		out.memory[p.exchange] = blocks
	}
	w.held = 0
	return out
}
