package service

import (
	"testing"
	"time"
)

// The limit holds for any second, not only for whole ones. Refused calls don't use it up.
func TestAdmit(t *testing.T) {
	s := &Service{Rate: 2, FailEvery: 3}
	for _, call := range []struct {
		id           string
		millis, want int
	}{{"a", 0, 200}, {"b", 900, 200}, {"c", 999, 429}, {"c", 1000, 503}, {"c", 1100, 429}, {"a", 2000, 200}} {
		if got := s.admit(call.id, time.UnixMilli(int64(call.millis))); got != call.want {
			t.Errorf("%+v has the status %d", call, got)
		}
	}
	if got, want := s.take(), (Counts{Answered: 3, Failed: 1, Refused: 2, Items: 2, Seconds: 2}); got != want || s.take() != (Counts{}) {
		t.Errorf("the counts are %+v, want %+v and then none", got, want)
	}
}
