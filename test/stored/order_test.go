package stored

// This file is also part of the programs in testdata/VERSION/record, so it imports nothing of Fletch.

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// order is a row for the formats. Its json tags and the methods of cents change what is written as JSON.
type order struct {
	Number   int64     `json:"order_number"`
	Customer string    `json:"customer,omitempty"`
	Price    cents     `json:"price"`
	Weight   float64   `json:"weight"`
	Placed   time.Time `json:"placed_at"`
	Day      int64     `fletch:"day" json:"day"`
}

func (o order) String() string {
	placed := o.Placed.UTC().Format(time.RFC3339Nano)
	return fmt.Sprintf("%d %q %d %g %s %d", o.Number, o.Customer, o.Price, o.Weight, placed, o.Day)
}

type cents int64

func (c cents) MarshalJSON() ([]byte, error) { return fmt.Appendf(nil, `"%d ct"`, c), nil }

func (c *cents) UnmarshalJSON(text []byte) error {
	digits, ok := strings.CutSuffix(strings.Trim(string(text), `"`), " ct")
	if !ok {
		return fmt.Errorf("%s is no price", text)
	}
	n, err := strconv.ParseInt(digits, 10, 64)
	*c = cents(n)
	return err
}

func ordersOf(day int64) (orders []order) {
	for i, customer := range []string{"Zoë", "", "Smith, \"Al\"\nand sons"} {
		n := 10*day + int64(i)
		orders = append(orders, order{
			Number:   n,
			Customer: customer,
			Price:    cents(199 * n),
			Weight:   float64(n) / 8,
			Placed:   time.Date(2026, time.January, int(day), 12, i, 0, 123_456_000, time.UTC),
			Day:      day,
		})
	}
	return orders
}
