package httpcall

import (
	"cmp"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// retryAfter returns the pause that a response asks for. A date is compared with the response's own, as the clocks may differ.
func retryAfter(h http.Header) (time.Duration, bool) {
	if pause, ok := duration(h.Get("Retry-After-Ms"), time.Millisecond); ok {
		return pause, true
	}
	if pause, ok := duration(h.Get("Retry-After"), time.Second); ok {
		return pause, true
	}
	now, _ := http.ParseTime(h.Get("Date")) //nolint:errcheck // it is zero then
	now = cmp.Or(now, time.Now())
	if at, err := http.ParseTime(h.Get("Retry-After")); err == nil {
		return at.Sub(now), true
	}
	return untilReset(h, now)
}

// untilReset returns when the rate limits that are used up are reset, and false if the headers show no such limit. Services send these
// headers with every response, so their presence alone means nothing.
func untilReset(h http.Header, now time.Time) (pause time.Duration, usedUp bool) {
	note := func(remaining, reset string) {
		if n, err := strconv.ParseFloat(remaining, 64); err == nil && n <= 0 {
			pause, usedUp = max(pause, resetIn(reset, now), defaultPause), true
		}
	}
	for name := range h { // such as X-Ratelimit-Remaining, X-Rate-Limit-Remaining and X-Ratelimit-Remaining-Tokens
		if strings.Contains(name, "Remaining") && (strings.Contains(name, "Ratelimit") || strings.Contains(name, "Rate-Limit")) {
			note(h.Get(name), h.Get(strings.Replace(name, "Remaining", "Reset", 1)))
		}
	}
	for limit := range strings.SplitSeq(strings.Join(h.Values("Ratelimit"), ","), ",") { // such as "default";r=0;t=30
		parameters := map[string]string{}
		for parameter := range strings.SplitSeq(limit, ";") {
			name, value, _ := strings.Cut(strings.TrimSpace(parameter), "=")
			parameters[name] = value
		}
		note(parameters["r"], parameters["t"])
	}
	return pause, usedUp
}

// resetIn returns the time until a reset, or zero if it is unknown. Services state it as a number of seconds, as a Unix time in seconds or
// milliseconds, as a duration with units, or as a date.
func resetIn(text string, now time.Time) time.Duration {
	const unixSeconds, unixMillis, tooLate = 1e9, 1e12, 1e15 // each is September 2001 in its unit
	if n, err := strconv.ParseFloat(text, 64); err == nil {
		switch {
		case n >= 0 && n < unixSeconds:
			return time.Duration(n * float64(time.Second))
		case n >= unixSeconds && n < unixMillis:
			return time.UnixMilli(int64(n * 1000)).Sub(now)
		case n >= unixMillis && n < tooLate:
			return time.UnixMilli(int64(n)).Sub(now)
		}
	}
	if d, err := time.ParseDuration(text); err == nil {
		return d
	}
	for _, layout := range []string{time.RFC3339, http.TimeFormat} {
		if at, err := time.Parse(layout, text); err == nil {
			return at.Sub(now)
		}
	}
	return 0
}

func duration(text string, unit time.Duration) (time.Duration, bool) {
	n, err := strconv.ParseFloat(text, 64)
	return time.Duration(min(n*float64(unit), math.MaxInt64/2)), err == nil && n >= 0
}
