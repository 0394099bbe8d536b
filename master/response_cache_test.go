package master

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// TestResponseCache shares an answer for a moment, and then forgets it: it may be large.
func TestResponseCache(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var a responseCache
		made := 0
		get := func(key string) {
			text, err := a.get(key, func() ([]byte, error) { made++; return []byte(key), nil })
			if err != nil || string(text) != key {
				t.Errorf("%s: %q, %v", key, text, err)
			}
		}
		for i := range 100 {
			get(fmt.Sprint(i))
			get(fmt.Sprint(i))
		}
		if made != 100 {
			t.Errorf("100 answers were made %d times", made)
		}
		time.Sleep(cacheTTL)
		get("later")
		if len(a.known) != 1 {
			t.Errorf("%d answers are kept", len(a.known))
		}
	})
}
