package aggregate

import (
	"math"
	"testing"

	"fletch/engine/exec"
)

func TestTableStaysSmallForClusters(t *testing.T) {
	largest := func(keysAfter func(records float64) float64) (keys int) {
		b := benefit{judgeAt: firstKeys}
		for records := exec.VectorRows; records < 1<<22; records += exec.VectorRows {
			if keys = int(keysAfter(float64(records))); b.tooSmall(exec.VectorRows, keys) {
				break
			}
		}
		return keys
	}
	if keys := largest(func(records float64) float64 { return records / 4 }); keys >= trialKeys {
		t.Errorf("the table grows to %d keys that each come four times in a row", keys)
	}
	if keys := largest(func(records float64) float64 { return 3 * math.Pow(records, 0.8) }); keys < 8*trialKeys {
		t.Errorf("the table is emptied at %d keys although new ones get rarer", keys)
	}
}
