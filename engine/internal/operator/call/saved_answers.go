package call

import (
	"slices"
	"strings"
	"time"
	"unsafe"

	"fletch/engine/internal/operator/group"
	"fletch/internal/base/data/batch"
)

// savedAnswers holds the saved results of one key, for the requests with that key. Those with a zoneSuffix follow in
// groups of their own.
type savedAnswers struct {
	*callTask
	fresh   time.Time       // earlier results are too old
	zones   *batch.KeyZones // of the requests
	key     []byte
	answers []savedAnswer // the spare capacity has records to use again

	requestAt, resultAt uintptr // in a record of savedType
}

// savedAnswer is the oldest result for the requests with a zoneSuffix. Two jobs may have saved different ones, and all
// later jobs should agree.
type savedAnswer struct {
	suffix string
	record unsafe.Pointer // of savedType
}

func newSavedAnswers(x *callTask) *savedAnswers {
	_, keyer := x.requestKeyer(x.task)
	s := &savedAnswers{callTask: x, zones: keyer.Zones()}
	s.requestAt, s.resultAt = x.saved.Type.Field(2).Offset, x.saved.Type.Field(3).Offset
	if x.MaxAge > 0 {
		s.fresh = x.Submitted().Add(-x.MaxAge)
	}
	return s
}

// load replaces the results by those of another key.
func (s *savedAnswers) load(key string, saved group.Values) {
	s.key = append(s.key[:0], key...)
	s.answers = s.answers[:0]
	saved.Each(func(value unsafe.Pointer) bool {
		if rec := recordOf(value); !(*savedHead)(rec).Time.Before(s.fresh) {
			s.add(rec)
		}
		return true
	})
}

func (s *savedAnswers) add(rec unsafe.Pointer) {
	suffix := zoneSuffix(s.zones, unsafe.Add(rec, s.requestAt))
	if known := s.recordFor(suffix); known != nil {
		if (*savedHead)(rec).Time.Before((*savedHead)(known).Time) {
			s.saved.Copy(known, rec)
		}
		return
	}
	s.answers = slices.Grow(s.answers, 1)[:len(s.answers)+1]
	answer := &s.answers[len(s.answers)-1]
	if answer.record == nil {
		answer.record = s.saved.Make(1).First
	}
	answer.suffix = suffix
	s.saved.Copy(answer.record, rec)
}

func (s *savedAnswers) recordFor(suffix string) unsafe.Pointer {
	for _, answer := range s.answers {
		if answer.suffix == suffix {
			return answer.record
		}
	}
	return nil
}

// find returns the result for the requests with a key and its suffix, or nil.
func (s *savedAnswers) find(key string) unsafe.Pointer {
	suffix, same := strings.CutPrefix(key, string(s.key))
	if !same {
		return nil
	}
	rec := s.recordFor(suffix)
	if rec == nil {
		rec = s.recordWithoutZones()
	}
	if rec == nil {
		return nil
	}
	return unsafe.Add(rec, s.resultAt)
}
