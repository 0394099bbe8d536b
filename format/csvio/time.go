package csvio

import (
	"errors"
	"time"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/text/timetext"
)

// timeParser parses the times of a column.
type timeParser struct {
	layouts timeLayouts
	// unusual is set if the layouts read a time such as 2006-02-01 differently from the usual way.
	unusual bool
}

func newTimeParser(given []string) *timeParser {
	const usual = "2006-02-01"
	p := &timeParser{layouts: newTimeLayouts(given)}
	want, _ := timetext.ParseUTC([]byte(usual))
	v, err := p.layouts.parse(usual)
	p.unusual = !errors.Is(err, errOtherLayout) && (err != nil || !v.Equal(want))
	return p
}

// parse parses a time. A time without a zone is in UTC. The layouts given to Read come first.
func (p *timeParser) parse(s []byte) (time.Time, error) {
	if !p.unusual {
		if v, ok := timetext.ParseUTC(s); ok {
			return v, nil
		}
	}
	text := trim(string(s))
	if len(p.layouts) == 0 {
		return parseForeign(text)
	}
	v, err := p.layouts.parse(text)
	if errors.Is(err, errOtherLayout) {
		if v, err = parseForeign(text); errors.Is(err, hintLayout) {
			err = hintOtherLayout
		}
	}
	return v, err
}

// parseDate parses a date, or a time at midnight.
func (p *timeParser) parseDate(s []byte) (batch.Date, error) {
	v, err := p.parse(s)
	if err != nil {
		return 0, err
	}
	days, err := timetext.DateOf(v)
	return batch.Date(days), err
}

// parseForeign parses a time that no layout was given for.
func parseForeign(text string) (time.Time, error) {
	v, err := timetext.ParseForeign(text)
	if errors.Is(err, timetext.OtherLayout) {
		err = hintLayout
	}
	return v, err
}
