package queue

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
)

// TestWait takes items that are put before, during and after a wait.
func TestWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New[int]()
		if n := q.Put(1, 2); n != 2 {
			t.Errorf("%d items are waiting, want 2", n)
		}
		if got := q.Wait(t.Context()); !slices.Equal(got, []int{1, 2}) {
			t.Errorf("took %v, want 1 and 2", got)
		}
		taken := make(chan []int) // closed by no one; unbuffered
		go func() { taken <- q.Wait(t.Context()) }()
		synctest.Wait()
		q.Put(3)
		if got := <-taken; !slices.Equal(got, []int{3}) {
			t.Errorf("took %v, want 3", got)
		}
		ctx, cancel := context.WithCancel(t.Context())
		go func() { taken <- q.Wait(ctx) }()
		synctest.Wait()
		cancel()
		if got := <-taken; got != nil {
			t.Errorf("took %v after the end of the context", got)
		}
	})
}

// TestClose drops what is put after Close, and keeps what was put before.
func TestClose(t *testing.T) {
	q := New[int]()
	q.Put(1)
	q.Close()
	q.Put(2)
	<-q.Ready()
	if got := q.Wait(t.Context()); !slices.Equal(got, []int{1}) {
		t.Errorf("took %v, want 1", got)
	}
	if got := q.Wait(t.Context()); got != nil {
		t.Errorf("took %v after the end of the queue", got)
	}
	if got := q.Take(); got != nil {
		t.Errorf("took %v after the end of the queue", got)
	}
}
