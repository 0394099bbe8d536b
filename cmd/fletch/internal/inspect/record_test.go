package inspect

import (
	"time"

	"fletch/engine"
)

// TestColumnar expects the rest of this file from files that hold these types.

type Row struct {
	OrderID int64                             `fletch:"order_id"`
	Small   engine.Optional[uint8]            `fletch:"small"`
	AB      string                            `fletch:"a\x60\"\nb"`
	AB_2    []byte                            `fletch:"a b"`
	X1st    float32                           `fletch:"1st"`
	Day     engine.Date                       `fletch:"day"`
	At      time.Time                         `fletch:"at"`
	Price   engine.Decimal[engine.Places2]    `fletch:"price"`
	Rate    engine.Decimal[Places5]           `fletch:"rate"`
	Labels  map[string]engine.Optional[int32] `fletch:"labels"`
	Items   []RowItems                        `fletch:"items"`
}

type Places5 struct{}

func (Places5) Places() int { return 5 }

type RowItems struct {
	Ok bool `fletch:"ok"`
}
