package budget

import (
	"math/rand/v2"
	"testing"

	"fletch/engine/coro"
)

// TestGauges changes a pool at random. What a share answers without the lock must be what it would answer with the lock.
func TestGauges(t *testing.T) {
	run(t, func(c *coro.Coroutine) (err error) {
		r, p := rand.New(rand.NewPCG(1, 2)), NewPool(64*mebi, 2, 2)
		shares, common := []*Share{nil, nil, p.JoinWaiting(1)}, p.NewCommon()
		for i := range 2 {
			if shares[i], err = p.Join(c); err != nil {
				return err
			}
		}
		for step := range 2000 {
			switch s := shares[r.IntN(len(shares))]; {
			case step == 1500:
				shares[0].Close()
			case step%7 == 0:
				p.SetLimit((32 + r.Int64N(64)) * mebi)
			case step%7 == 1:
				common.Close()
				common.Take(r.Int64N(16 * mebi))
			case step%7 < 4:
				s.Must(r.Int64N(40 * mebi))
			default:
				s.Give(s.Used())
			}
			for _, s := range shares[:2] {
				p.mu.Lock()
				granted, sure := s.takeLocked(0), p.minimumLocked()
				p.mu.Unlock()
				if s.Take(0) != granted || s.Sure() != sure {
					t.Errorf("step %d: Take(0) is %v and Sure is %d, want %v and %d", step, s.Take(0), s.Sure(), granted, sure)
					return nil
				}
			}
		}
		return nil
	})
}
