package plan

// Grain says into how many pieces some data is divided, by its size.
type Grain struct {
	// SingleBytes is the size up to which the data stays one piece.
	SingleBytes int64
	// Larger data is divided into Count pieces, or fewer if they would have less than MinBytes, or more if they would have more than MaxBytes.
	Count              int
	MinBytes, MaxBytes int64
}

// Of returns the number of pieces, from 1 to most.
func (g Grain) Of(bytes int64, most int) int {
	if bytes <= g.SingleBytes {
		return 1
	}
	n := max(min(CeilDiv(bytes, max(g.MinBytes, 1)), int64(g.Count)), CeilDiv(bytes, max(g.MaxBytes, 1)))
	return int(max(min(n, int64(most)), 1))
}
