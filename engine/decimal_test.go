package engine_test

import (
	"testing"

	"fletch/engine"
)

func TestMustDecimalRefusesToRound(t *testing.T) {
	defer func() {
		if v := recover(); v != `"0.055" is not a valid decimal with 2 places: it has more places` {
			t.Errorf("the panic is %v", v)
		}
	}()
	engine.MustDecimal[engine.Decimal[engine.Places2]]("0.055")
}
