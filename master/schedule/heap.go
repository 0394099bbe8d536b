package schedule

// minHeap is a heap.Interface whose least element comes first.
type minHeap[T interface{ Compare(T) int }] []T

func (h minHeap[T]) Len() int           { return len(h) }
func (h minHeap[T]) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h minHeap[T]) Less(i, j int) bool { return h[i].Compare(h[j]) < 0 }

// Push implements heap.Interface.
func (h *minHeap[T]) Push(x any) { *h = append(*h, x.(T)) }

// Pop implements heap.Interface.
func (h *minHeap[T]) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
