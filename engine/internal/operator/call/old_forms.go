package call

import "unsafe"

// recordWithoutZones returns the result that stands in for one whose request has time zones, or nil. Version 1.10 and
// earlier ones saved every request in UTC, and their results must not be paid for again.
func (s *savedAnswers) recordWithoutZones() unsafe.Pointer { return s.recordFor("") }
