package provider_test

import (
	"context"
	"errors"
	"maps"
	"sync/atomic"
	"testing"

	"fletch/internal/base/files/provider"
)

// metered is a provider that only counts.
type metered struct{ requests, read atomic.Int64 }

func (*metered) List(context.Context, string) ([]provider.Info, error) {
	return nil, errors.New("no files")
}

func (*metered) Open(context.Context, string) (provider.File, error) {
	return nil, errors.New("no files")
}

func (m *metered) Traffic() provider.Traffic {
	return provider.Traffic{Requests: m.requests.Load(), Read: m.read.Load()}
}

// TestBill returns each request once.
func TestBill(t *testing.T) {
	m := new(metered)
	provider.Register("metered", m)
	if bill := provider.Bill(); len(bill) > 0 {
		t.Errorf("nothing was read: %v", bill)
	}
	for range 2 {
		m.requests.Add(3)
		m.read.Add(100)
		bill := provider.Bill()
		if want := map[string]int64{"metered requests": 3, "metered bytes read": 100}; !maps.Equal(bill, want) {
			t.Errorf("billed %v, want %v", bill, want)
		}
	}
}
