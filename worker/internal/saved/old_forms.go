package saved

import "time"

// isRandom reports whether the time in a segment's name is certainly one of the random numbers that version 1.8 wrote
// in its place.
func isRandom(t time.Time) bool { return time.Until(t) > 24*time.Hour }
