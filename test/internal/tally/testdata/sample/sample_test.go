// Package sample has tests with known results, as input for tally.
package sample

import "testing"

func TestPasses(t *testing.T) {
	for range 2 { // does not compile with -lang=go1.0
		t.Run("part", func(t *testing.T) { t.Log("noise") })
	}
}

func TestFails(t *testing.T) {
	t.Run("good", func(t *testing.T) { t.Log("noise") })
	t.Run("bad", func(t *testing.T) { t.Error("wrong answer") })
}

func TestCrashes(t *testing.T) {
	go panic("in a goroutine")
	select {}
}
