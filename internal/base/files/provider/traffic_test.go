package provider_test

import (
	"maps"
	"testing"

	"fletch/internal/base/diag/traffic"
	"fletch/internal/base/files/provider"
)

// metered stands for an object store.
type metered struct {
	provider.Provider
	provider.FolderProvider
}

// TestBill returns each request to a store once, and none to others.
func TestBill(t *testing.T) {
	provider.Register("metered", metered{})
	defer provider.Unregister("metered")
	m := traffic.Of("metered")
	if bill := provider.Bill(); len(bill) > 0 {
		t.Errorf("nothing was read: %v", bill)
	}
	for range 2 {
		m.Requests.Add(3)
		m.Read.Add(100)
		traffic.Of("catalog").Requests.Add(1)
		bill := provider.Bill()
		if want := map[string]int64{"metered requests": 3, "metered bytes read": 100}; !maps.Equal(bill, want) {
			t.Errorf("billed %v, want %v", bill, want)
		}
	}
}
