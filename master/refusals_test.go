package master

import (
	"strconv"
	"testing"
	"time"
)

func TestRefusalsAreLimited(t *testing.T) {
	var r refusals
	now := time.Now()
	for i := range maxRefusals + 1 {
		first, again := r.isNew(now, strconv.Itoa(i)), r.isNew(now, strconv.Itoa(i))
		if first != (i < maxRefusals) || again {
			t.Fatalf("reason %d is logged: %v, and again: %v", i, first, again)
		}
	}
	if !r.isNew(now.Add(refusalPeriod), "0") {
		t.Error("a lasting refusal is not logged again")
	}
}
