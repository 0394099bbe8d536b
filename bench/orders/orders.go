// Package orders has a struct as Go services declare them, and makes files of its JSON.
package orders

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/google/uuid"

	"fletch/bench/chunks"
)

// Order has the kinds of fields that only Go's own types have.
type Order struct {
	Audit
	ID       uuid.UUID         `json:"id"`
	Customer string            `json:"customer"`
	Status   Status            `json:"status"`
	Client   netip.Addr        `json:"client"`
	Coupon   *string           `json:"coupon,omitempty"`
	Items    []*Item           `json:"items"`
	Labels   map[string]string `json:"labels,omitempty"`
	Payment  json.RawMessage   `json:"payment"`
}

// Audit is embedded.
type Audit struct {
	Created time.Time  `json:"created"`
	Deleted *time.Time `json:"deleted"`
}

// Item is a line of an order.
type Item struct {
	SKU   string `json:"sku"`
	Cents int64  `json:"cents"`
}

// Status is an enum.
type Status int

var statuses = []string{"open", "paid", "shipped"}

// MarshalText returns the name.
func (s Status) MarshalText() ([]byte, error) { return []byte(statuses[s]), nil }

// UnmarshalText reads a name.
func (s *Status) UnmarshalText(text []byte) error {
	if *s = Status(slices.Index(statuses, string(text))); *s < 0 {
		return fmt.Errorf("there is no status %q", text)
	}
	return nil
}

// File returns n orders as JSON Lines.
func File(n int64, seed uint64) chunks.File {
	const chunkOrders = 10_000
	return chunks.File{
		Name:   fmt.Sprintf("orders-%d-seed-%d.jsonl", n, seed),
		Chunks: (n + chunkOrders - 1) / chunkOrders,
		Fill: func(b []byte, chunk int64) []byte {
			b, r := b[:0], rand.New(rand.NewPCG(seed, uint64(chunk)))
			for range min(chunkOrders, n-chunk*chunkOrders) {
				text, err := json.Marshal(random(r))
				if err != nil {
					panic(err) // all of its values are valid
				}
				b = append(append(b, text...), '\n')
			}
			return b
		},
	}
}

func random(r *rand.Rand) *Order {
	o := &Order{
		Created:  time.Unix(1_700_000_000+r.Int64N(1e8), 0).UTC(),
		Customer: fmt.Sprint("customer-", r.IntN(100_000)),
		Status:   Status(r.IntN(len(statuses))),
		Client:   netip.AddrFrom4([4]byte{10, byte(r.Uint32()), byte(r.Uint32()), byte(r.Uint32())}),
		Labels:   map[string]string{},
		Payment:  fmt.Appendf(nil, `{"method":"card","last4":"%04d"}`, r.IntN(10_000)),
	}
	for i := range o.ID {
		o.ID[i] = byte(r.Uint32())
	}
	if r.IntN(4) == 0 {
		o.Coupon = new(fmt.Sprint("SAVE", r.IntN(50)))
	}
	for range 1 + r.IntN(4) {
		o.Items = append(o.Items, &Item{SKU: fmt.Sprint("sku-", r.IntN(5000)), Cents: r.Int64N(20_000)})
	}
	for range r.IntN(5) {
		o.Labels[fmt.Sprint("label", r.IntN(20))] = fmt.Sprint("value", r.IntN(100))
	}
	return o
}
